/**
 * A JWT issuer for tests. It signs with `node:crypto`, independently of the verifying library.
 *
 * @module
 */
import { Buffer } from "node:buffer";
import { generateKeyPairSync, sign } from "node:crypto";

/** The issuer and audience of every test token. */
export const TRUST = { issuer: "https://issuer.example", audience: "pinnace" };

/** Encodes a JWT header or payload. */
export function part(value: object): string {
  return Buffer.from(JSON.stringify(value)).toString("base64url");
}

/** Signs tokens with one generated key. */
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

  /** Returns a token that is valid for an hour, unless `claims` overrides that. */
  issue(sub: string, claims: object = {}, header: object = {}): string {
    const exp = Math.floor(Date.now() / 1000) + 3600;
    const payload = { iss: TRUST.issuer, aud: TRUST.audience, sub, exp, ...claims };
    const signed = `${part({ alg: this.#alg, ...header })}.${part(payload)}`;
    const key = { key: this.#pair.privateKey, dsaEncoding: "ieee-p1363" } as const;
    return `${signed}.${sign("sha256", Buffer.from(signed), key).toString("base64url")}`;
  }
}

/** Returns the contents of a JWKS file with the issuers' public keys. */
export function jwks(...issuers: readonly Issuer[]): string {
  return JSON.stringify({ keys: issuers.map(({ jwk }) => jwk) });
}
