/** Caches checks across services. Most edits change only endpoints, which these checks ignore. */

/**
 * Wraps `check` so that it reuses its last result if every item has the same `project` value as in
 * the last call. `project` must return everything that `check` reads from an item.
 */
export function memoize<T, R>(
  check: (items: readonly T[]) => R,
  project: (item: T) => unknown,
): (items: readonly T[]) => R {
  let last: { readonly items: readonly T[]; readonly result: R } | undefined;
  const same = (a: T, b: T) => JSON.stringify(project(a)) === JSON.stringify(project(b));
  return (items) => {
    const isUnchanged = last?.items.length === items.length &&
      last.items.every((item, at) => item === items[at] || same(item, items[at]!));
    last = { items, result: isUnchanged ? last!.result : check(items) };
    return last.result;
  };
}
