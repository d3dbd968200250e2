/**
 * A source's stored objects (its set) include the policies whose names other sources have. Such a
 * policy may take over at any time, also while the source is disconnected. Blocked changes are not
 * stored, so if one of them is a `DENY` policy, this file has the `ALLOW` policies stored without
 * their rules. See `core/safety/closed_policies.ts`.
 */
import { type BlockedObject, keyOf } from "../../base/model/blocks.ts";
import { AUTHORIZATION_POLICY } from "../../base/model/kind.ts";
import type { Resource } from "../../base/model/resource.ts";
import { findDenials, type Policy, withoutRules } from "../../core/safety/closed_policies.ts";
import { isPolicy } from "../../core/safety/dependence.ts";
import type { KeptObject } from "../../core/safety/resolve/resolve_set.ts";
import type { Collections } from "../../core/snapshot/collection.ts";
import { causeOf, type Conflicts, resourceOf, type SentChange } from "./judgement_terms.ts";

/** `resource` is the version without rules. */
export interface ClosedPolicy extends Policy {
  readonly block: BlockedObject;
}

/** Returns the policies of `stored` to close. `kept` has the block of each `waiting` change. */
export function closePolicies(
  stored: Collections,
  waiting: readonly SentChange[],
  kept: ReadonlyMap<string, KeptObject>,
  { predict }: Conflicts,
): ClosedPolicy[] {
  const blocked = waiting.filter(isPolicy).flatMap((change): Policy[] => {
    const resource = resourceOf(change);
    return resource ? [{ kind: change.kind, name: change.name, resource }] : [];
  });
  if (blocked.length === 0) return [];
  const kind = AUTHORIZATION_POLICY;
  const policies = Array.from(stored.get(kind) ?? [], asPolicy);
  return [...findDenials(policies, blocked)].flatMap(([{ name, resource }, denial]) => {
    const closed = withoutRules(resource);
    const conflict = predict(kind, resource);
    // A copy of another source's policy has no conflict, but any other version of it has one.
    if (conflict === undefined && predict(kind, closed) === undefined) return [];
    const cause = conflict
      ? causeOf(conflict)
      : { ...causeOf(kept.get(keyOf(denial))!.block), waitsFor: keyOf(denial) };
    return [{ kind, name, resource: closed, block: { kind, name, ...cause } }];
  });
}

function asPolicy(resource: Resource): Policy {
  return { kind: AUTHORIZATION_POLICY, name: resource.name, resource };
}
