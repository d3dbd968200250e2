/**
 * An issuer of JWTs for tests. It signs by `node:crypto`, not by the library that verifies.
 *
 * @module
 */
import { Buffer } from "node:buffer";
import { generateKeyPairSync, sign } from "node:crypto";

/** What a port is told of every issuer here, but for its keys. */
export const TRUST = { issuer: "https://issuer.example", audience: "pinnace" };

/** A part of a JWT. */
export function part(value: object): string {
  return Buffer.from(JSON.stringify(value)).toString("base64url");
}

/** One key. */
export class Issuer {
  readonly #alg: string;
  readonly #pair;

  constructor(alg: "ES256" | "RS256" = "ES256") {
    this.#alg = alg;
    this.#pair = alg === "ES256"
      ? generateKeyPairSync("ec", { namedCurve: "P-256" })
      : generateKeyPairSync("rsa", { modulusLength: 2048 });
  }

  /** The public key. */
  get jwk(): object {
    return this.#pair.publicKey.export({ format: "jwk" });
  }

  /** A token that is good for an hour, unless the claims say otherwise. */
  issue(sub: string, claims: object = {}, header: object = {}): string {
    const exp = Math.floor(Date.now() / 1000) + 3600;
    const payload = { iss: TRUST.issuer, aud: TRUST.audience, sub, exp, ...claims };
    const signed = `${part({ alg: this.#alg, ...header })}.${part(payload)}`;
    const key = { key: this.#pair.privateKey, dsaEncoding: "ieee-p1363" } as const;
    return `${signed}.${sign("sha256", Buffer.from(signed), key).toString("base64url")}`;
  }
}

/** The text of a JWKS file. */
export function jwks(...issuers: readonly Issuer[]): string {
  return JSON.stringify({ keys: issuers.map(({ jwk }) => jwk) });
}
