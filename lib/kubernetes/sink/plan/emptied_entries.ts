/**
 * Up to 1.29, Istio keeps routing to an entry that loses all inline endpoints, unless something
 * else in the entry changes too. This provides a label to change with such a write. See
 * `serviceEntryHandler` in
 * https://github.com/istio/istio/blob/1.29.6/pilot/pkg/serviceregistry/serviceentry/controller.go
 */
import { SERVICE_ENTRY } from "../../../core/snapshot/instances.ts";
import type { StringMap } from "../../../base/wire/messages.ts";
import type { ObjectIndex } from "../live/object_index.ts";
import type { LiveObject } from "../live/objects.ts";
import type { Placed } from "../live/placement.ts";
import { liveSiblingsOf } from "./sibling_entries.ts";
import { mappings } from "../live/spec_summary.ts";

/** Its value is new each time, because a patch or an earlier release may leave the label behind. */
export const EMPTIED_LABEL = "pinnace-emptied-after-generation";

/** Returns the label to add, if this write removes the last inline endpoints of an owned entry. */
export function labelIfEmptied(
  live: LiveObject,
  { spec }: Placed,
  objects: ObjectIndex,
): StringMap | undefined {
  if (live.kind !== SERVICE_ENTRY || live.owner === undefined) return undefined;
  // Other resolutions do not use EDS, and a new selector is a change of its own.
  if (spec.resolution !== "STATIC" || spec.workloadSelector !== undefined) return undefined;
  const hadEndpoints = live.tunnel ? live.tunnel.address !== undefined : live.hasEndpoints;
  if (!hadEndpoints || mappings(spec.endpoints).length > 0) return undefined;
  return allowsLabel(live, objects) ? { [EMPTIED_LABEL]: String(live.generation) } : undefined;
}

export function mustLoseLabel(live: LiveObject, objects: ObjectIndex): boolean {
  return EMPTIED_LABEL in live.labels && !allowsLabel(live, objects);
}

/** Sidecars get the ports of a host's entries together only if their labels are equal. */
function allowsLabel(live: LiveObject, objects: ObjectIndex): boolean {
  return liveSiblingsOf(live, objects).next().done === true;
}
