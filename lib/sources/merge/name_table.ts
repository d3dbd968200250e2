/**
 * Several sources may send an object with the same name. This file chooses the object to serve, for
 * all kinds but ServiceEntry. The local configuration wins. Otherwise a source keeps a name until
 * it removes its object. The name then passes to a source with an identical object, or else to the
 * source that came first.
 */
import { Multimap } from "../../base/util/indexes/multimap.ts";
import type { Resource } from "../../base/model/resource.ts";
import type { Collection } from "../../core/snapshot/collection.ts";
import { withEitherExport } from "../../core/snapshot/default_export.ts";
import type { ClaimTable, LostClaim, MergeClaim, MergeSource, ServedChanges } from "./claim.ts";
import type { LostClaims } from "./lost_claims.ts";

export class NameTable implements ClaimTable {
  readonly #lost: LostClaims;
  #claims = new Multimap<MergeClaim>();
  readonly #owners = new Map<string, MergeClaim>();
  readonly #changed = new Set<string>();

  constructor(lost: LostClaims) {
    this.#lost = lost;
  }

  reset(claims: Iterable<MergeClaim>): void {
    this.#claims = new Multimap();
    this.#owners.clear();
    this.#changed.clear();
    this.#lost.clear();
    for (const claim of claims) {
      this.#claims.add(claim.resource.name, claim);
      this.#owners.set(claim.resource.name, claim);
    }
  }

  put(source: MergeSource, name: string, resource: Resource | undefined): void {
    const before = this.#claims.get(name).values().find((claim) => claim.source === source);
    if (before !== undefined) {
      this.#claims.delete(name, before);
      this.#lost.set(before, undefined);
    }
    if (resource !== undefined) this.#claims.add(name, { source, resource });
    this.#changed.add(name);
  }

  resolve(restored?: Collection): ServedChanges {
    const changes = new Map<string, MergeClaim | undefined>();
    for (const name of this.#changed) {
      const claims = [...this.#claims.get(name)].sort((a, b) => a.source.order - b.source.order);
      const owner = chooseOwner(claims, this.#owners.get(name), restored?.get(name)?.version);
      if (owner === undefined) this.#owners.delete(name);
      else this.#owners.set(name, owner);
      for (const claim of claims) this.#lost.set(claim, this.predict(claim));
      changes.set(name, owner);
    }
    this.#changed.clear();
    return changes;
  }

  owner(name: string): MergeSource | undefined {
    return this.#owners.get(name)?.source;
  }

  predict(claim: MergeClaim): LostClaim | undefined {
    const rival = this.#owners.get(claim.resource.name);
    if (rival === undefined || rival.source === claim.source) return undefined;
    return { is: "conflict", claim, rival, host: undefined, obstacle: { is: "off" } };
  }
}

/** `claims` are in source order. `restored` is the version that was served before a restart. */
function chooseOwner(
  claims: readonly MergeClaim[],
  current: MergeClaim | undefined,
  restored: string | undefined,
): MergeClaim | undefined {
  const [first] = claims;
  if (first === undefined || first.source.order === 0) return first;
  const asRestored = claims.filter(({ resource }) => resource.version === restored);
  const candidates = asRestored.length > 0 ? asRestored : claims;
  if (current === undefined) return candidates[0];
  const isIdentical = ({ resource }: MergeClaim): boolean =>
    withEitherExport(resource, ({ version }) => version === current.resource.version);
  const staying = candidates.find(({ source }) => source === current.source);
  return staying ?? candidates.find(isIdentical) ?? candidates[0];
}
