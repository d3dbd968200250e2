/**
 * Routes of which a list has the parts in items of their own: a dash too many.
 *
 * @module
 */

/** What tells the parts of a route apart. */
export interface RouteParts {
  readonly match: readonly unknown[];
  readonly route: readonly unknown[];
}

/** What to do about it. */
export const SPLIT_HINT =
  "an item beside it has the rest of the route: take out the dash before the second of the two";

/** Whether the item leads nowhere and one right before or after it, of those without a match, has the `route`. */
export function isSplit(routes: readonly RouteParts[], index: number): boolean {
  const item = routes[index]!;
  if (item.route.length > 0) return false;
  const holdsRest = (other: RouteParts | undefined) =>
    other !== undefined && other.match.length === 0 && other.route.length > 0;
  if (item.match.length > 0 && holdsRest(routes[index - 1])) return true;
  // Further items may hold but a rewrite or a timeout.
  for (let next = index + 1; next < routes.length; next++) {
    if (holdsRest(routes[next])) return true;
    if (routes[next]!.match.length > 0 || routes[next]!.route.length > 0) return false;
  }
  return false;
}
