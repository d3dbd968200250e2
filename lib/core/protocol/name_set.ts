/**
 * A mutable set of names that borrows an immutable one until it is first changed. Streams that
 * subscribe to the same names therefore hold one set between them, and an empty set costs nothing.
 */

const NO_NAMES: ReadonlySet<string> = new Set();

export class NameSet {
  #names = NO_NAMES;
  /** The same object as `#names`, unless that is borrowed. */
  #own: Set<string> | undefined;

  /** The current names. The result is outdated after the next change. */
  get names(): ReadonlySet<string> {
    return this.#names;
  }

  get size(): number {
    return this.#names.size;
  }

  has(name: string): boolean {
    return this.#names.has(name);
  }

  add(name: string): void {
    if (!this.#names.has(name)) this.#writable().add(name);
  }

  /** Adds the names, which the caller must not change afterwards. */
  addAll(names: ReadonlySet<string>): void {
    if (this.#names.size === 0) this.set(names);
    else if (names !== this.#names) { for (const name of names) this.add(name); }
  }

  /** Returns whether the name was in the set. */
  delete(name: string): boolean {
    return this.#names.has(name) && this.#writable().delete(name);
  }

  /** Keeps only the names that pass the test. */
  retain(isKept: (name: string) => boolean): void {
    if (this.#names.size === 0) return;
    const kept = new Set<string>();
    for (const name of this.#names) if (isKept(name)) kept.add(name);
    if (kept.size === 0) this.clear();
    else if (kept.size < this.#names.size) this.#names = this.#own = kept;
  }

  /** Replaces the content with the names, which the caller must not change afterwards. */
  set(names: ReadonlySet<string>): void {
    this.#names = names;
    this.#own = undefined;
  }

  clear(): void {
    this.set(NO_NAMES);
  }

  /** Returns the current names as a set that later changes do not affect. */
  freeze(): ReadonlySet<string> {
    this.#own = undefined;
    return this.#names;
  }

  #writable(): Set<string> {
    return this.#names = this.#own ??= new Set(this.#names);
  }
}
