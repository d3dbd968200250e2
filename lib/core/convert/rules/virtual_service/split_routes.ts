/** Detects a route that an extra YAML dash has split into several list items. */

export interface RouteParts {
  readonly match: readonly unknown[];
  readonly route: readonly unknown[];
}

export const SPLIT_HINT =
  "an adjacent item has the rest of the route: remove the dash before the second item";

/**
 * Whether the item has no destinations and a nearby item without a match has the missing `route`.
 */
export function isSplit(routes: readonly RouteParts[], index: number): boolean {
  const item = routes[index]!;
  if (item.route.length > 0) return false;
  const hasMissingRoute = (other: RouteParts | undefined) =>
    other !== undefined && other.match.length === 0 && other.route.length > 0;
  if (item.match.length > 0 && hasMissingRoute(routes[index - 1])) return true;
  // Skip items that have neither match nor route, such as a lone rewrite or timeout.
  for (let next = index + 1; next < routes.length; next++) {
    if (hasMissingRoute(routes[next])) return true;
    if (routes[next]!.match.length > 0 || routes[next]!.route.length > 0) return false;
  }
  return false;
}
