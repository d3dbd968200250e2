/**
 * A member's TLS rule is set aside while the owner of the host has an equal one, so a third source
 * may have its name for another host. The member could then not serve the host that it inherits. So
 * its rule gets a substitute name, like its entry (`substitute_names.ts`), until the name is free.
 */
import type { Resource } from "../../base/model/resource.ts";
import { referencesOfResource } from "../../core/safety/references.ts";
import { RULE } from "../../core/safety/resolve/host_changes.ts";
import { findByHost } from "../../core/safety/resolve/host_index.ts";
import type { RuleSpec } from "../../core/safety/stages/edit.ts";
import { encode } from "../../core/safety/stages/encode.ts";
import type { Collection } from "../../core/snapshot/collection.ts";
import { decodeObject } from "../../core/snapshot/decode_object.ts";
import { SERVICE_ENTRY } from "../../core/snapshot/instances.ts";
import type { MergeClaim, MergeSource } from "./claim.ts";
import type { KindUnion } from "./kind_union.ts";
import { mayBeSubstitute, substituteNameOf } from "./substitute_names.ts";

export class SubstituteRules {
  readonly #kinds: ReadonlyMap<string, KindUnion>;
  /** By source, the names of the rules that were set aside at the last {@link apply}. */
  readonly #aside = new Map<MergeSource, readonly string[]>();
  /** By source, the names of the rules that have a substitute. */
  readonly #renamed = new Map<MergeSource, readonly string[]>();
  /** The substitute names from before a restart that no rule has taken again yet. */
  readonly #restored: Set<string>;

  constructor(kinds: ReadonlyMap<string, KindUnion>, restored: Collection | undefined) {
    this.#kinds = kinds;
    this.#restored = new Set(
      Array.from(restored ?? [], ({ name }) => name).filter(mayBeSubstitute),
    );
  }

  /** The sources that need another {@link apply} after any change of rules. */
  get sources(): Iterable<MergeSource> {
    return this.#renamed.keys();
  }

  /** Whether a new version of a rule would be served under a substitute name. */
  covers(claim: MergeClaim): boolean {
    return this.#renamed.get(claim.source)?.includes(claim.resource.name) === true &&
      this.#lacksName(claim);
  }

  /** Returns `offered`, the part of a source's `sent` rules that is not set aside, with substitutes. */
  apply(source: MergeSource, sent: Collection, offered: Collection): Collection {
    const substituteOf = (name: string) => substituteNameOf({ site: source.name, entry: name });
    const restored = Array.from(this.#restored.size > 0 ? offered : [], ({ name }) => name)
      .filter((name) => this.#restored.delete(substituteOf(name)));
    const rules = [
      ...this.#aside.get(source) ?? [],
      ...this.#renamed.get(source) ?? [],
      ...restored,
    ]
      .flatMap((name) => offered.get(name) ?? [])
      .filter((resource) => this.#lacksName({ source, resource }));
    const names = rules.map(({ name }) => name);
    record(this.#aside, source, offered === sent ? [] : offered.diff(sent).removed);
    record(this.#renamed, source, names);
    if (rules.length === 0) return offered;
    return offered.patch(rules.map((rule) => withName(rule, substituteOf(rule.name))), names);
  }

  /** Whether a rule encrypts a host of its source, and another source has its name for another. */
  #lacksName({ source, resource }: MergeClaim): boolean {
    const rules = this.#kinds.get(RULE)!;
    if ((rules.owner(resource.name) ?? source) === source) return false;
    const { encrypts, hosts: [host = ""] } = referencesOfResource(RULE, resource);
    const namesake = referencesOfResource(RULE, rules.collection.get(resource.name)!);
    if (!encrypts || namesake.hosts.includes(host)) return false;
    const entries = this.#kinds.get(SERVICE_ENTRY)!;
    return findByHost(SERVICE_ENTRY, entries.collection, host)
      .some(({ name }) => entries.owner(name) === source);
  }
}

function record(
  bySource: Map<MergeSource, readonly string[]>,
  source: MergeSource,
  names: readonly string[],
): void {
  if (names.length === 0) bySource.delete(source);
  else bySource.set(source, names);
}

function withName(resource: Resource, name: string): Resource {
  const origin = { resource, ...decodeObject(RULE, resource) } as RuleSpec;
  return encode(RULE, origin, origin.spec, { name }).resource;
}
