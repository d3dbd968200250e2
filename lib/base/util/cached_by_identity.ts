/** Caches values that are derived from immutable objects. */

/** Wraps `compute` so that it runs once for each object, for as long as that object lives. */
export function cachedByIdentity<K extends object, V>(compute: (key: K) => V): (key: K) => V {
  const values = new WeakMap<K, V>();
  return (key) => {
    let value = values.get(key);
    if (value === undefined) values.set(key, value = compute(key));
    return value;
  };
}

/** Keeps a value for each list of objects, for as long as all objects in that list live. */
export class CacheByIdentities<V> {
  readonly #longer = new WeakMap<object, CacheByIdentities<V>>();
  #value: V | undefined;

  get([first, ...rest]: readonly object[], compute: () => V): V {
    if (first === undefined) return this.#value ??= compute();
    const next = this.#longer.get(first) ?? new CacheByIdentities<V>();
    this.#longer.set(first, next);
    return next.get(rest, compute);
  }
}
