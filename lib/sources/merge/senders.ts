/**
 * One served object can stand for those of several sources: for identical copies, for the entries of
 * a shared host, and for the rules of its members that equal the owner's. This file finds them all.
 */
import type { ObjectName } from "../../base/model/blocks.ts";
import { SERVICE_ENTRY } from "../../core/snapshot/instances.ts";
import { isCopy, type MergeClaim } from "./claim.ts";
import type { KindUnion } from "./kind_union.ts";
import type { MemberRules } from "./member_rules.ts";
import type { SharedEntry } from "./shared_entry.ts";

/** A source, and its own name for an object. */
export interface Sender {
  readonly source: string;
  readonly name: string;
}

interface UnionState {
  readonly kinds: ReadonlyMap<string, KindUnion>;
  readonly shared: ReadonlyMap<string, SharedEntry>;
  readonly rules: readonly MemberRules[];
}

/** Returns the senders of a served object, other than its owner. */
export function findOtherSenders(
  { kind, name }: ObjectName,
  { kinds, shared, rules }: UnionState,
): Sender[] {
  const union = kinds.get(kind);
  const source = union?.owner(name);
  if (union === undefined || source === undefined) return [];
  const served = { source, resource: union.collection.get(name)! };
  const claims: MergeClaim[] = [
    ...[...union.lost.names(true).get(name)].filter(isCopy).map(({ claim }) => claim),
    ...(kind === SERVICE_ENTRY ? shared.get(name)?.members : undefined) ?? [],
    ...rules.find((one) => one.kind === kind)?.equalsOf(served) ?? [],
  ];
  return claims.map(({ source, resource }) => ({ source: source.name, name: resource.name }));
}
