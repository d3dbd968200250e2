/**
 * Counts what a change takes away from a mesh.
 *
 * @module
 */
import { hasEndpoints } from "../wire/entry_head.ts";
import type { Collection } from "./collection.ts";

/** Removals this close together count as one loss. Milliseconds. */
export const LOSS_WINDOW = 60_000;

/**
 * The number of lost resources by kind; kinds without a loss are left out. A resource is lost when it is
 * removed, and a ServiceEntry also when it loses all its endpoints.
 */
export function countLosses(
  before: ReadonlyMap<string, Collection>,
  after: ReadonlyMap<string, Collection>,
): ReadonlyMap<string, number> {
  const losses = new Map<string, number>();
  for (const [kind, old] of before) {
    if (old.size === 0) continue;
    const diff = after.get(kind)?.diff(old);
    let lost = diff?.removed.length ?? old.size;
    for (const { name, bytes } of kind === "ServiceEntry" ? diff?.changed ?? [] : []) {
      const previous = old.get(name);
      if (previous !== undefined && !hasEndpoints(bytes) && hasEndpoints(previous.bytes)) lost++;
    }
    if (lost > 0) losses.set(kind, lost);
  }
  return losses;
}
