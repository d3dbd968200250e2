/**
 * A source that reconnects is told the version that it gave each object, so that it sends only
 * changes. This immutable map keeps those versions by name, and a small push does not have to copy
 * it.
 */

/** Changes are merged into the base once they exceed both this count and 1/64 of the base. */
const MIN_OVERLAY_SIZE = 64;
const OVERLAY_DIVISOR = 64;

/**
 * A base map with an overlay of recent changes. The cost of a small patch is proportional to the
 * overlay, not to the whole map. The overlay is periodically merged into a new base.
 */
export class UpstreamVersions implements ReadonlyMap<string, string> {
  readonly size: number;
  readonly #base: ReadonlyMap<string, string>;
  /** The overlay. Undefined marks a deleted name. */
  readonly #changes: ReadonlyMap<string, string | undefined>;

  private constructor(
    base: ReadonlyMap<string, string>,
    changes: ReadonlyMap<string, string | undefined>,
    size: number,
  ) {
    this.#base = base;
    this.#changes = changes;
    this.size = size;
  }

  /** Wraps a map, unless it is already an instance. The map must not be modified afterwards. */
  static of(map: ReadonlyMap<string, string>): UpstreamVersions {
    return map instanceof UpstreamVersions ? map : new UpstreamVersions(map, new Map(), map.size);
  }

  /** Returns a map with `entries` set and `removed` deleted, or this map if nothing changes. */
  patch(
    entries: Iterable<readonly [name: string, version: string]>,
    removed: Iterable<string>,
  ): UpstreamVersions {
    const edits = new Map<string, string | undefined>();
    for (const name of removed) if (this.has(name)) edits.set(name, undefined);
    for (const [name, version] of entries) {
      if (this.get(name) !== version) edits.set(name, version);
      else edits.delete(name);
    }
    if (edits.size === 0) return this;
    let size = this.size;
    const changes = new Map(this.#changes);
    for (const [name, version] of edits) {
      size += Number(version !== undefined) - Number(this.has(name));
      changes.set(name, version);
    }
    const next = new UpstreamVersions(this.#base, changes, size);
    const isSmall = changes.size <= Math.max(MIN_OVERLAY_SIZE, this.#base.size / OVERLAY_DIVISOR);
    return isSmall ? next : UpstreamVersions.of(new Map(next));
  }

  /** Returns the current version of each name that differs in `from`, or undefined if deleted. */
  changesSince(from: ReadonlyMap<string, string>): Map<string, string | undefined> {
    const out = new Map<string, string | undefined>();
    const compare = (name: string) => {
      const version = this.get(name);
      if (version !== from.get(name)) out.set(name, version);
    };
    if (from instanceof UpstreamVersions && from.#base === this.#base) {
      for (const name of from.#changes.keys()) compare(name);
      for (const name of this.#changes.keys()) compare(name);
    } else {
      for (const name of from.keys()) compare(name);
      for (const name of this.keys()) compare(name);
    }
    return out;
  }

  get(name: string): string | undefined {
    return this.#changes.has(name) ? this.#changes.get(name) : this.#base.get(name);
  }

  has(name: string): boolean {
    return this.get(name) !== undefined;
  }

  *entries(): MapIterator<[string, string]> {
    for (const entry of this.#base) if (!this.#changes.has(entry[0])) yield entry;
    for (const [name, version] of this.#changes) if (version !== undefined) yield [name, version];
  }

  *keys(): MapIterator<string> {
    for (const [name] of this.entries()) yield name;
  }

  *values(): MapIterator<string> {
    for (const [, version] of this.entries()) yield version;
  }

  [Symbol.iterator](): MapIterator<[string, string]> {
    return this.entries();
  }

  forEach(
    callback: (version: string, name: string, map: ReadonlyMap<string, string>) => void,
    thisArg?: unknown,
  ): void {
    for (const [name, version] of this) callback.call(thisArg, version, name, this);
  }
}
