/**
 * Tracks the namespaces that each source may write to.
 *
 * @module
 */
import { matchesAny } from "../../base/pattern.ts";
import { OWN_PART } from "./offer.ts";

/** Maximum number of cached results per source. The cache is cleared when it is full. */
const MAX_REMEMBERED = 50_000;

interface Limit {
  readonly patterns: readonly string[];
  readonly answers: Map<string, boolean>;
}

/** The allowed namespaces of each source. A source without limits may write to any namespace. */
export class Limits {
  readonly #limits = new Map<string, Limit>();

  /**
   * Sets the namespace patterns that a source may write to. An empty list allows all. Returns true
   * if the patterns changed. Throws a TypeError on an attempt to restrict the local configuration.
   */
  set(part: string, patterns: readonly string[]): boolean {
    if (patterns.length === 0) return this.#limits.delete(part);
    if (part === OWN_PART) {
      throw new TypeError("cannot restrict the namespaces of the local configuration");
    }
    const known = this.#limits.get(part)?.patterns;
    const isSame = known?.length === patterns.length &&
      patterns.every((pattern, index) => pattern === known[index]);
    if (!isSame) this.#limits.set(part, { patterns: [...patterns], answers: new Map() });
    return !isSame;
  }

  /** Whether the source is restricted to certain namespaces. */
  isLimited(part: string): boolean {
    return this.#limits.has(part);
  }

  mayFill(part: string, namespace: string): boolean {
    const limit = this.#limits.get(part);
    if (limit === undefined) return true;
    let answer = limit.answers.get(namespace);
    if (answer === undefined) {
      if (limit.answers.size >= MAX_REMEMBERED) limit.answers.clear();
      limit.answers.set(namespace, answer = matchesAny(limit.patterns, namespace));
    }
    return answer;
  }
}

/** Returns the namespace of a `namespace/name` resource name. */
export function namespaceOf(name: string): string {
  return name.slice(0, Math.max(0, name.indexOf("/")));
}
