/** Reduces the memory of lists that are kept for long. */

const NO_ITEMS: readonly never[] = [];

/** Copies a list without the spare capacity that `push` reserves. */
export function compact<Item>(items: readonly Item[] = NO_ITEMS): readonly Item[] {
  return items.length === 0 ? NO_ITEMS : items.slice();
}
