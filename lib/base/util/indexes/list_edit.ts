/** Locates the part of a long list that changed. Most loads change a few neighbouring items. */

/** `before.slice(start, start + removed)` was replaced by `added`, which may repeat some of it. */
export interface ListEdit<T> {
  readonly start: number;
  readonly removed: number;
  readonly added: readonly T[];
}

/** Compares items by identity. */
export function listEdit<T>(before: readonly T[], after: readonly T[]): ListEdit<T> {
  const shorter = Math.min(before.length, after.length);
  let start = 0;
  while (start < shorter && before[start] === after[start]) start++;
  let [oldEnd, end] = [before.length, after.length];
  while (oldEnd > start && end > start && before[oldEnd - 1] === after[end - 1]) {
    oldEnd--;
    end--;
  }
  return { start, removed: oldEnd - start, added: after.slice(start, end) };
}

/** Returns how much more often `after` has each item. Omits items that both have equally often. */
export function countChanges<T>(before: readonly T[], after: readonly T[]): Map<T, number> {
  const { start, removed, added } = listEdit(before, after);
  const changes = new Map<T, number>();
  const count = (item: T, change: number) => {
    const sum = (changes.get(item) ?? 0) + change;
    if (sum === 0) changes.delete(item);
    else changes.set(item, sum);
  };
  for (const item of before.slice(start, start + removed)) count(item, -1);
  for (const item of added) count(item, 1);
  return changes;
}
