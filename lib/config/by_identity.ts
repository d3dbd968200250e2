/** Saves work on the objects that a load shares with the one before. */
import { listEdit } from "../base/indexes/list_edit.ts";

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
  const { start, removed, added } = listEdit(old, next);
  const [before, after] = [new Set(old.slice(start, start + removed)), new Set(added)];
  return [[...before.difference(after)], [...after.difference(before)]];
}
