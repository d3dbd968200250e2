/** Finds objects that claim the same key and are visible from the same namespace. */
import type { AnalysedObject } from "./facts.ts";
import type { Path } from "../../../base/util/value_path.ts";
import { audienceOf } from "../../../base/model/audience.ts";

export interface KeyClaim {
  readonly member: AnalysedObject;
  /** Relative to the object's spec. */
  readonly path: Path;
  /** Claims on one key conflict if this value differs. It is usually the object's index. */
  readonly discriminator: string | number;
}

/** A claim and another claim that conflicts with it. */
export interface ClaimConflict {
  readonly key: string;
  readonly claim: KeyClaim;
  readonly conflicting: KeyClaim;
}

/** Indexes claims by key. Finding conflicts is linear in the claims and their export namespaces. */
export class ClaimIndex {
  readonly #byKey = new Map<string, KeyClaims>();

  add(key: string, claim: KeyClaim): void {
    const keyClaims = this.#byKey.get(key) ?? new KeyClaims();
    this.#byKey.set(key, keyClaims);
    keyClaims.add(claim);
  }

  /** Yields every conflicting claim, paired with one claim that it conflicts with. */
  *conflicts(): Iterable<ClaimConflict> {
    for (const [key, keyClaims] of this.#byKey) {
      if (keyClaims.claims.length < 2) continue;
      for (const claim of keyClaims.claims) {
        const conflicting = keyClaims.findConflict(claim);
        if (conflicting !== undefined) yield { key, claim, conflicting };
      }
    }
  }
}

/** All claims on one key. */
class KeyClaims {
  readonly claims: KeyClaim[] = [];
  // Two claims with different discriminators per list suffice: any claim differs from one of them.
  readonly #public: KeyClaim[] = [];
  readonly #restricted: KeyClaim[] = [];
  readonly #byNamespace = new Map<string, KeyClaim[]>();

  add(claim: KeyClaim): void {
    this.claims.push(claim);
    const audience = audienceOf(claim.member.facts);
    if (audience === "*") return keepTwo(this.#public, claim);
    if (audience.length > 0) keepTwo(this.#restricted, claim);
    for (const namespace of audience) {
      const seen = this.#byNamespace.get(namespace) ?? [];
      this.#byNamespace.set(namespace, seen);
      keepTwo(seen, claim);
    }
  }

  findConflict({ discriminator, member }: KeyClaim): KeyClaim | undefined {
    const other = (claims: readonly KeyClaim[] = []) =>
      claims.find((one) => one.discriminator !== discriminator);
    const audience = audienceOf(member.facts);
    if (audience === "*") return other(this.#public) ?? other(this.#restricted);
    if (audience.length === 0) return undefined;
    const publicClaim = other(this.#public);
    if (publicClaim !== undefined) return publicClaim;
    for (const namespace of audience) {
      const found = other(this.#byNamespace.get(namespace));
      if (found !== undefined) return found;
    }
    return undefined;
  }
}

function keepTwo(kept: KeyClaim[], claim: KeyClaim): void {
  if (kept.length < 2 && kept.every(({ discriminator }) => discriminator !== claim.discriminator)) {
    kept.push(claim);
  }
}
