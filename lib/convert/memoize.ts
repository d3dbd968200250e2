/**
 * Checks over all services that need not run again when only endpoints changed, as in most edits.
 *
 * @module
 */

/**
 * `check`, answered from the last call where the list is the same, item for item, in all that `outline`
 * gives of an item. That has to hold all that `check` reads.
 */
export function memoize<T, R>(
  check: (items: readonly T[]) => R,
  outline: (item: T) => unknown,
): (items: readonly T[]) => R {
  let last: { readonly items: readonly T[]; readonly result: R } | undefined;
  const same = (a: T, b: T) => JSON.stringify(outline(a)) === JSON.stringify(outline(b));
  return (items) => {
    const stands = last?.items.length === items.length &&
      last.items.every((item, at) => item === items[at] || same(item, items[at]!));
    last = { items, result: stands ? last!.result : check(items) };
    return last.result;
  };
}
