/**
 * ServiceEntries of different sources compete if they have a host or a name in common. This file
 * indexes each source's entries (its claims) by host and by name, so that after a change only the
 * competing entries have to be decided again. A key is a host or a name.
 */
import { nameKey } from "../hosts/ranking.ts";
import type { MergeSource } from "./claim.ts";
import { type EntryClaim, keysOfClaim } from "./entry_claim.ts";

type BySource = Map<MergeSource, Set<EntryClaim>>;

export class ClaimIndex {
  /** Most keys have a single claim, which is stored without a map. */
  readonly #byKey = new Map<string, EntryClaim | BySource>();

  add(claim: EntryClaim): void {
    for (const key of keysOfClaim(claim)) {
      const known = this.#byKey.get(key);
      if (known === undefined) {
        this.#byKey.set(key, claim);
        continue;
      }
      const bySource = known instanceof Map ? known : new Map([[known.source, new Set([known])]]);
      bySource.set(claim.source, (bySource.get(claim.source) ?? new Set<EntryClaim>()).add(claim));
      this.#byKey.set(key, bySource);
    }
  }

  delete(claim: EntryClaim): void {
    for (const key of keysOfClaim(claim)) {
      const known = this.#byKey.get(key);
      if (known instanceof Map) {
        const own = known.get(claim.source)!;
        own.delete(claim);
        if (own.size === 0) known.delete(claim.source);
      }
      if (!(known instanceof Map) || known.size === 0) this.#byKey.delete(key);
    }
  }

  named(source: MergeSource, name: string): EntryClaim | undefined {
    const [claim] = this.ofSource(source, nameKey(name));
    return claim;
  }

  ofSource(source: MergeSource, key: string): Iterable<EntryClaim> {
    const known = this.#byKey.get(key);
    if (known instanceof Map) return known.get(source) ?? [];
    return known?.source === source ? [known] : [];
  }

  *at(key: string): Generator<EntryClaim, void> {
    const known = this.#byKey.get(key);
    if (known instanceof Map) { for (const claims of known.values()) yield* claims; }
    else if (known !== undefined) yield known;
  }

  /** Returns the claim's keys that another source claims too. The claim need not be indexed. */
  contestedKeys(claim: EntryClaim): string[] {
    return keysOfClaim(claim).filter((key) => {
      const known = this.#byKey.get(key);
      if (known instanceof Map) return known.size > (known.has(claim.source) ? 1 : 0);
      return known !== undefined && known.source !== claim.source;
    });
  }

  /** Returns these claims, those with these keys, and all that a contested key connects to them. */
  connected(claims: Iterable<EntryClaim>, keys: Iterable<string>): ReadonlySet<EntryClaim> {
    const found = new Set(claims);
    const visited = new Set<string>();
    const visit = (key: string): void => {
      if (visited.has(key)) return;
      visited.add(key);
      for (const claim of this.at(key)) found.add(claim);
    };
    for (const key of keys) visit(key);
    // The loop also visits the claims that it adds.
    for (const claim of found) this.contestedKeys(claim).forEach(visit);
    return found;
  }
}
