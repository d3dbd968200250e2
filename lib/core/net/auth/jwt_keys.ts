/**
 * Verifies JWTs (RFC 7519) against a JWKS file that may be replaced at any time. Keys are never
 * fetched, even if a token's header names a URL.
 */
import { createLocalJWKSet, errors, type JWTPayload, jwtVerify, type JWTVerifyOptions } from "jose";
import type { Bearer, Denial, JwtSettings } from "../../../base/model/access.ts";
import { ContentWatch } from "../../../base/util/content_watch.ts";
import { readSmallFile } from "../../../base/util/small_file.ts";

/** The callbacks must not throw. */
export interface JwtKeysOptions {
  /** Called when the file becomes unusable, and with undefined when it is usable again. */
  readonly onProblem: (message: string | undefined) => void;
  /** Called when the set of trusted keys changes. */
  readonly onChange: () => void;
  /** Poll interval in milliseconds. Default: 2 s. */
  readonly poll?: number;
}

type KeySet = ReturnType<typeof createLocalJWKSet>;

/** Excludes HMAC, so that reading the keys is not enough to sign (RFC 8725, section 2.1). */
const ALGORITHMS = [
  ...["RS256", "RS384", "RS512", "PS256", "PS384", "PS512"],
  ...["ES256", "ES384", "ES512", "EdDSA", "Ed25519"],
];

/** Allowed clock skew of the issuer, in seconds. */
const CLOCK_SKEW = 60;

/** Maximum size of the JWKS file, in bytes. */
const MAX_FILE_SIZE = 256 * 1024;

/**
 * Consecutive polls after which a missing or empty file revokes its keys. Replacing a file may take
 * a moment.
 */
const REVOKE_AFTER_POLLS = 2;

/** Verifies the JWTs of one issuer. Disposing it stops watching the file. */
export class JwtKeys implements AsyncDisposable {
  readonly #settings: JwtSettings;
  readonly #options: JwtKeysOptions;
  readonly #watch: ContentWatch;
  #inUse: { readonly text: string; readonly keys: KeySet } | undefined;
  #problem: string | undefined;
  #missingPolls = 0;

  private constructor(settings: JwtSettings, options: JwtKeysOptions) {
    this.#settings = settings;
    this.#options = options;
    this.#watch = new ContentWatch({ poll: options.poll ?? 2000, check: () => this.#poll() });
  }

  /** Reads and watches the JWKS file (an absolute path). JWTs are rejected until it is usable. */
  static async open(settings: JwtSettings, options: JwtKeysOptions): Promise<JwtKeys> {
    const keys = new JwtKeys(settings, options);
    await keys.#watch.check();
    return keys;
  }

  /** Verifies a token at `now` (milliseconds since the epoch). A denial never quotes the token. */
  async verify(token: string, now: number): Promise<Bearer | Denial> {
    if (this.#inUse === undefined) return denial("cannot be verified: no keys are loaded");
    const { issuer, audience } = this.#settings;
    try {
      const { sub } = await verifyWithAnyKey(token, this.#inUse.keys, {
        ...{ issuer, audience, algorithms: ALGORITHMS, requiredClaims: ["exp", "sub"] },
        ...{ currentDate: new Date(now), clockTolerance: CLOCK_SKEW },
      });
      if (typeof sub === "string" && /^[\x21-\x7e]{1,500}$/.test(sub)) {
        return { by: "jwt", name: sub };
      }
      return denial("needs a `sub` of at most 500 printable ASCII characters without spaces");
    } catch (error) {
      return denial(describeJwtError(error));
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#watch[Symbol.asyncDispose]();
  }

  async #poll(): Promise<void> {
    const before = this.#inUse;
    const { jwks } = this.#settings;
    const file = await readSmallFile(jwks, MAX_FILE_SIZE);
    this.#missingPolls = (file.ok ? file.text.trim() === "" : file.missing)
      ? this.#missingPolls + 1
      : 0;
    if (this.#missingPolls >= REVOKE_AFTER_POLLS) this.#inUse = undefined;
    const fault = file.ok ? this.#load(file.text) : file.reason;
    const effect = this.#inUse === undefined
      ? "all JWTs are rejected"
      : "the last good keys stay in use";
    const problem = fault && `the JWKS file ${jwks} ${fault}; ${effect}`;
    if (problem !== this.#problem) this.#options.onProblem(this.#problem = problem);
    if (this.#inUse !== before) this.#options.onChange();
  }

  /** Loads the keys, or returns why they are invalid. Hides parser errors, which quote the file. */
  #load(text: string): string | undefined {
    if (text === this.#inUse?.text) return undefined;
    try {
      const set = JSON.parse(text);
      const keys = createLocalJWKSet(set);
      if (set.keys.some((key: object) => "d" in key || "k" in key)) {
        return "contains a private or symmetric key, but only public keys are allowed";
      }
      this.#inUse = { text, keys };
      return undefined;
    } catch {
      return 'is not a JWK Set, which is JSON of the form {"keys": […]}';
    }
  }
}

/** Tries every matching key, because a token without `kid` may be signed by any key of its type. */
async function verifyWithAnyKey(
  token: string,
  keys: KeySet,
  options: JWTVerifyOptions,
): Promise<JWTPayload> {
  try {
    return (await jwtVerify(token, keys, options)).payload;
  } catch (verifyError) {
    if (!(verifyError instanceof errors.JWKSMultipleMatchingKeys)) throw verifyError;
    for await (const key of verifyError) {
      try {
        return (await jwtVerify(token, key, options)).payload;
      } catch (error) {
        if (!(error instanceof errors.JWSSignatureVerificationFailed)) throw error;
      }
    }
    throw verifyError;
  }
}

function describeJwtError(error: unknown): string {
  if (error instanceof errors.JWTExpired) return "has expired";
  if (error instanceof errors.JWTClaimValidationFailed) {
    if (error.reason === "missing") return `has no \`${error.claim}\``;
    return error.claim === "nbf" ? "is not valid yet" : `has the wrong \`${error.claim}\``;
  }
  if (error instanceof errors.JOSEAlgNotAllowed) {
    return `must be signed with one of ${ALGORITHMS.join(", ")}`;
  }
  if (error instanceof errors.JWSInvalid || error instanceof errors.JWTInvalid) {
    return "is malformed";
  }
  return "is not signed by a trusted key";
}

function denial(fault: string): Denial {
  return { code: "UNAUTHENTICATED", message: `the JWT ${fault}` };
}
