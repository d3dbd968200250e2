/** The terms of a service that moves from one site to another. */

/** The value of `movingFrom`, on the service's entries. A key without a prefix needs no grant. */
export const MOVING_FROM_ANNOTATION = "pinnace-moving-from";

/** Returns the name by which `movingFrom` refers to a source: the end of its URI, if it has one. */
export function siteNameOf(source: string): string {
  return /:\/\/(?:.*\/)?([^/]+)$/.exec(source)?.[1] ?? source;
}
