/** An index from keys to the computations that have read them, so that a change repeats only those. */
import { Multimap } from "./multimap.ts";

const NO_KEYS: ReadonlySet<string> = new Set();

export class Readers<Reader extends string | object> {
  readonly #byKey = new Multimap<Reader>();
  readonly #keys = new Map<Reader, ReadonlySet<string>>();

  /** Replaces the keys of a reader. `keys` must not change afterwards. */
  set(reader: Reader, keys: ReadonlySet<string>): void {
    const before = this.keysOf(reader);
    for (const key of before.difference(keys)) this.#byKey.delete(key, reader);
    for (const key of keys.difference(before)) this.#byKey.add(key, reader);
    if (keys.size === 0) this.#keys.delete(reader);
    else this.#keys.set(reader, keys);
  }

  keysOf(reader: Reader): ReadonlySet<string> {
    return this.#keys.get(reader) ?? NO_KEYS;
  }

  delete(reader: Reader): void {
    this.set(reader, NO_KEYS);
  }

  /** Returns the readers of any of these keys. */
  of(keys: Iterable<string>): Set<Reader> {
    const readers = new Set<Reader>();
    for (const key of keys) {
      for (const reader of this.#byKey.get(key)) readers.add(reader);
    }
    return readers;
  }
}
