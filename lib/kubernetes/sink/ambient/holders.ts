/** Finds the entries in a cluster that stand for a wanted one. No I/O. */
import { namespaceOf, type Resource } from "../../../base/model/resource.ts";
import { SERVICE_ENTRY } from "../../../core/snapshot/instances.ts";
import { isGone, type LiveObject, ownerLabel, summarizeDesired } from "../live/objects.ts";
import { mappings } from "../live/spec_summary.ts";
import { AWAITS_WAYPOINT_KEY, waypointNamedBy } from "../live/waypoint_binding.ts";
import type { PlanInput } from "../plan/plan.ts";

/** Returns the entries in the cluster that have this one's name or one of its hosts. */
export function holdersOf(entry: Resource, { objects }: PlanInput): LiveObject[] {
  const { name } = entry;
  const byHost = summarizeDesired(entry).hosts.flatMap((host) => [...objects.find(host)]);
  // An entry that Pinnace does not manage holds its hosts only in its own namespace.
  return [objects.get(SERVICE_ENTRY, name) ?? [], byHost].flat()
    .filter((one) => one.owner !== undefined || namespaceOf(one.name) === namespaceOf(name))
    .filter((one) => !isGone(one));
}

/** Whether an entry may get another waypoint than `holder` has. `isUpdate` means that it replaces that object. */
export function changesWaypoint(entry: Resource, holder: LiveObject, isUpdate: boolean): boolean {
  const namespace = namespaceOf(entry.name);
  if (namespace !== namespaceOf(holder.name)) return true;
  const labels = { ...isUpdate && holder.addedWaypointLabels, ...summarizeDesired(entry).labels };
  const wanted = waypointNamedBy(labels, namespace);
  const isBoundToIt = wanted !== undefined && holder.waypoint?.isBound &&
    holder.waypoint.name === wanted;
  return !isBoundToIt && wanted !== waypointNamedBy(holder.labels, namespace);
}

/** Whether `holder` is the owner's version of an entry, and the entry's write may change its waypoint. */
export function editsWaypoint(entry: Resource, holder: LiveObject, { owner }: PlanInput): boolean {
  return holder.name === entry.name && holder.owner === ownerLabel(owner) &&
    changesWaypoint(entry, holder, true);
}

export function isPlaceholder({ owner, annotations, spec }: LiveObject): boolean {
  if (owner === undefined || !Object.hasOwn(annotations, AWAITS_WAYPOINT_KEY)) return false;
  // An entry whose edit is blocked keeps its annotations, but gets endpoints once it is bound.
  return mappings(JSON.parse(spec).endpoints).length === 0;
}
