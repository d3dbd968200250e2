/**
 * Looks up tokens by their hash. A lookup costs one hash regardless of the number of tokens, and
 * its timing reveals nothing about them.
 */
import { createHash } from "node:crypto";

/** An immutable map from token to source name. */
export class TokenIndex {
  readonly #owners = new Map<string, string>();
  readonly #names: ReadonlySet<string>;

  /**
   * `tokens` holds [source name, token] pairs. A duplicate token belongs to the first source, and
   * an empty token is ignored. `names` adds sources whose token is configured but unavailable.
   */
  constructor(tokens: Iterable<readonly [string, string]>, names: Iterable<string> = []) {
    const all = [...tokens];
    this.#names = new Set([...names, ...all.map(([name]) => name)]);
    for (const [name, token] of all) {
      const key = digest(token);
      if (token !== "" && !this.#owners.has(key)) this.#owners.set(key, name);
    }
  }

  /** Whether no token names are configured, in which case no token is required. */
  get isEmpty(): boolean {
    return this.#names.size === 0;
  }

  /** Whether a token with this name is configured, even if its value is unavailable. */
  has(name: string): boolean {
    return this.#names.has(name);
  }

  /** Returns the name of the source that owns the token. */
  ownerOf(token: string): string | undefined {
    return this.#owners.get(digest(token));
  }
}

function digest(text: string): string {
  return createHash("sha256").update(text).digest("base64");
}
