/**
 * Computes the union of two collections and the names added and removed between them. Results are
 * memoized per pair, so all streams that make the same change share them.
 */
import type { Collection } from "../snapshot/collection.ts";

/** The names added and removed between two collections. */
export interface NameChange {
  readonly added: readonly string[];
  readonly removed: readonly string[];
}

/**
 * Returns the resources of both collections, preferring `newer` for shared names. Returns `newer`
 * itself if it removes nothing.
 */
export const unionOf: (older: Collection, newer: Collection) => Collection = memoizePair(
  (older, newer) => {
    const { changed, removed } = newer.diff(older);
    return removed.length === 0 ? newer : older.patch(changed, []);
  },
);

/** Returns the names that `newer` adds and removes. */
export const nameChange: (older: Collection, newer: Collection) => NameChange = memoizePair(
  (older, newer) => {
    const { changed, removed } = newer.diff(older);
    const added = changed.filter(({ name }) => older.get(name) === undefined);
    return { added: added.map(({ name }) => name), removed };
  },
);

/**
 * Returns `newer` with the old version of each resource that fewer hosts share. The hosts that leave
 * it use it until they have their new routes, and must not get the settings of those that stay.
 */
export const keepingShared: (older: Collection, newer: Collection) => Collection = memoizePair(
  (older, newer) => {
    const left = newer.diff(older).changed.filter(({ name, hostCount = 1 }) =>
      hostCount < (older.get(name)?.hostCount ?? 1)
    );
    return newer.revert(left.map(({ name }) => name), older);
  },
);

/** Memoizes a function of two collections for as long as both are reachable. */
function memoizePair<Made>(
  compute: (older: Collection, newer: Collection) => Made,
): (older: Collection, newer: Collection) => Made {
  const cache = new WeakMap<Collection, WeakMap<Collection, Made>>();
  return (older, newer) => {
    let byOlder = cache.get(newer);
    if (byOlder === undefined) cache.set(newer, byOlder = new WeakMap());
    let result = byOlder.get(older);
    if (result === undefined) byOlder.set(older, result = compute(older, newer));
    return result;
  };
}
