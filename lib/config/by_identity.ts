/** Saves work on the objects that a load shares with the one before. */

/** Wraps `compute` so that it runs once for each object, for as long as that object lives. */
export function cachedByIdentity<K extends object, V>(compute: (key: K) => V): (key: K) => V {
  const values = new WeakMap<K, V>();
  return (key) => {
    let value = values.get(key);
    if (value === undefined) values.set(key, value = compute(key));
    return value;
  };
}

/**
 * Returns the entries that only `old` has and those that only `next` has. Neither may have
 * duplicates. An edit usually leaves both ends of a list alone, so those are skipped first.
 */
export function differing<T>(old: readonly T[], next: readonly T[]): [removed: T[], added: T[]] {
  let [start, oldEnd, nextEnd] = [0, old.length, next.length];
  while (start < oldEnd && old[start] === next[start]) start++;
  while (start < oldEnd && start < nextEnd && old[oldEnd - 1] === next[nextEnd - 1]) {
    oldEnd--;
    nextEnd--;
  }
  const [before, after] = [new Set(old.slice(start, oldEnd)), new Set(next.slice(start, nextEnd))];
  return [[...before.difference(after)], [...after.difference(before)]];
}
