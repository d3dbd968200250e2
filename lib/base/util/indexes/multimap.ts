/** A map from keys to sets of values. */

const NONE: ReadonlySet<never> = new Set();

/** Has no key with an empty set. Most keys have one value, which is stored without a set. */
export class Multimap<Value extends string | object = string> {
  readonly #values = new Map<string, Value | Set<Value>>();

  /** The number of keys. */
  get size(): number {
    return this.#values.size;
  }

  keys(): MapIterator<string> {
    return this.#values.keys();
  }

  has(key: string): boolean {
    return this.#values.has(key);
  }

  count(key: string): number {
    const values = this.#values.get(key);
    return values instanceof Set ? values.size : values === undefined ? 0 : 1;
  }

  /** The result is valid until the next change. */
  get(key: string): ReadonlySet<Value> {
    const values = this.#values.get(key);
    return values === undefined ? NONE : values instanceof Set ? values : new Set([values]);
  }

  add(key: string, value: Value): void {
    const values = this.#values.get(key);
    if (values instanceof Set) values.add(value);
    else if (values === undefined || values === value) this.#values.set(key, value);
    else this.#values.set(key, new Set([values, value]));
  }

  delete(key: string, value: Value): void {
    const values = this.#values.get(key);
    const isLast = values instanceof Set
      ? values.delete(value) && values.size === 0
      : values === value;
    if (isLast) this.#values.delete(key);
  }
}
