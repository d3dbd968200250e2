/** Tracks the namespaces that each source may write to. */
import { matchesAny } from "../../base/util/pattern.ts";
import { LOCAL_PART } from "../../core/publish/source_states.ts";

/** Maximum number of cached results per source. The cache is cleared when it is full. */
const MAX_CACHED = 50_000;

interface NamespaceLimit {
  readonly patterns: readonly string[];
  readonly cache: Map<string, boolean>;
}

/** The allowed namespaces of each source. A source without limits may write to any namespace. */
export class NamespaceLimits {
  readonly #limits = new Map<string, NamespaceLimit>();
  readonly #confined = new Set<string>();

  /**
   * Sets the namespace patterns that a source may write to. An empty list allows all. Returns true
   * if the patterns changed. Throws a TypeError on an attempt to restrict the local configuration.
   */
  set(source: string, patterns: readonly string[]): boolean {
    if (patterns.length === 0) return this.#limits.delete(source);
    if (source === LOCAL_PART) {
      throw new TypeError("cannot restrict the namespaces of the local configuration");
    }
    const known = this.#limits.get(source)?.patterns;
    const isSame = known?.length === patterns.length &&
      patterns.every((pattern, index) => pattern === known[index]);
    if (!isSame) this.#limits.set(source, { patterns: [...patterns], cache: new Map() });
    return !isSame;
  }

  /** Returns true if this is a change. */
  setConfined(source: string, isConfined: boolean): boolean {
    if (isConfined === this.#confined.has(source)) return false;
    if (isConfined) this.#confined.add(source);
    else this.#confined.delete(source);
    return true;
  }

  isConfined(source: string): boolean {
    return this.#confined.has(source);
  }

  /** Whether the source is restricted to certain namespaces. */
  isLimited(source: string): boolean {
    return this.#limits.has(source);
  }

  mayWrite(source: string, namespace: string): boolean {
    const limit = this.#limits.get(source);
    if (limit === undefined) return true;
    let allowed = limit.cache.get(namespace);
    if (allowed === undefined) {
      if (limit.cache.size >= MAX_CACHED) limit.cache.clear();
      limit.cache.set(namespace, allowed = matchesAny(limit.patterns, namespace));
    }
    return allowed;
  }
}
