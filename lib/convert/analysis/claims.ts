/**
 * Finds objects that claim the same key and are visible from the same namespace.
 *
 * @module
 */
import type { Path } from "../rules/rule.ts";
import type { Member } from "./world.ts";
import { audienceOf } from "../../model/audience.ts";

export interface Claim {
  readonly member: Member;
  /** Relative to the object's spec. */
  readonly path: Path;
  /** Claims on one key conflict if this value differs. It is usually the object's index. */
  readonly facet: string | number;
}

/** A claim and another claim that conflicts with it. */
export interface Contested {
  readonly key: string;
  readonly claim: Claim;
  readonly rival: Claim;
}

/**
 * Indexes claims by key. Finding conflicts takes time linear in the claims and the namespaces they
 * are exported to.
 */
export class Claims {
  readonly #byKey = new Map<string, Shared>();

  add(key: string, claim: Claim): void {
    const shared = this.#byKey.get(key) ?? new Shared();
    this.#byKey.set(key, shared);
    shared.add(claim);
  }

  /** Yields every conflicting claim, paired with one claim that it conflicts with. */
  *contested(): Iterable<Contested> {
    for (const [key, shared] of this.#byKey) {
      if (shared.claims.length < 2) continue;
      for (const claim of shared.claims) {
        const rival = shared.rivalOf(claim);
        if (rival !== undefined) yield { key, claim, rival };
      }
    }
  }
}

/** All claims on one key. */
class Shared {
  readonly claims: Claim[] = [];
  // Two claims with different discriminators per list suffice: any claim differs from one of them.
  readonly #everyone: Claim[] = [];
  readonly #some: Claim[] = [];
  readonly #only = new Map<string, Claim[]>();

  add(claim: Claim): void {
    this.claims.push(claim);
    const audience = audienceOf(claim.member.facts);
    if (audience === "*") return keepTwo(this.#everyone, claim);
    if (audience.length > 0) keepTwo(this.#some, claim);
    for (const namespace of audience) {
      const seen = this.#only.get(namespace) ?? [];
      this.#only.set(namespace, seen);
      keepTwo(seen, claim);
    }
  }

  rivalOf({ facet, member }: Claim): Claim | undefined {
    const other = (claims: readonly Claim[] = []) => claims.find((one) => one.facet !== facet);
    const audience = audienceOf(member.facts);
    if (audience === "*") return other(this.#everyone) ?? other(this.#some);
    if (audience.length === 0) return undefined;
    const ofAll = other(this.#everyone);
    if (ofAll !== undefined) return ofAll;
    for (const namespace of audience) {
      const found = other(this.#only.get(namespace));
      if (found !== undefined) return found;
    }
    return undefined;
  }
}

function keepTwo(kept: Claim[], claim: Claim): void {
  if (kept.length < 2 && kept.every(({ facet }) => facet !== claim.facet)) kept.push(claim);
}
