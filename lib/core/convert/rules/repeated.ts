/** Calls `callback` for each item with the same key as an earlier one. Skips undefined keys. */
export function forEachRepeated<T>(
  items: readonly T[],
  keyOf: (item: T) => unknown,
  callback: (index: number, first: number) => void,
): void {
  if (items.length < 2) return;
  const first = new Map<unknown, number>();
  items.forEach((item, index) => {
    const key = keyOf(item);
    if (key === undefined) return;
    const earlier = first.get(key);
    if (earlier === undefined) first.set(key, index);
    else callback(index, earlier);
  });
}
