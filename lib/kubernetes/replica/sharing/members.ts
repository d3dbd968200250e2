/**
 * On replicas, each site of a shared host writes its endpoints as WorkloadEntries, which the
 * owner's ServiceEntry selects. These lookups find the WorkloadEntries of a shared entry, and the
 * reverse.
 */
import { namespaceOf } from "../../../base/model/resource.ts";
import { WITHDRAWN } from "../../sink/live/index_keys.ts";
import type { ObjectIndex } from "../../sink/live/object_index.ts";
import { type LiveObject } from "../../sink/live/objects.ts";
import { SELECTOR_KEY } from "../../sink/live/spec_summary.ts";
import { entriesSelecting, workloadsFor } from "../../sink/workloads/selection.ts";
import { isShareable, sharedIdOf } from "./definition.ts";

/** Returns all sites' WorkloadEntries for an entry. An entry that cannot be shared has none. */
export function workloadsOf(objects: ObjectIndex, entry: LiveObject): IteratorObject<LiveObject> {
  const id = sharedIdOf(entry);
  return id === undefined ? [].values() : workloadsFor(objects, namespaceOf(entry.name), id);
}

/** Whether a site other than the owner has endpoints in an entry. */
export function hasMembers(objects: ObjectIndex, entry: LiveObject): boolean {
  return workloadsOf(objects, entry).some(({ owner }) => owner !== entry.owner);
}

/** Whether a WorkloadEntry has an address, which it loses with its tunnel. */
export function isReachable({ tunnel }: LiveObject): boolean {
  return !tunnel || Boolean(tunnel.address);
}

/** Whether a WorkloadEntry was generated for the selector of this entry. */
export function belongsTo(workload: LiveObject, entry: LiveObject): boolean {
  const id = entry.selector?.[SELECTOR_KEY];
  return id !== undefined && workload.selectedAs?.replace(WITHDRAWN, "") === id &&
    namespaceOf(workload.name) === namespaceOf(entry.name);
}

/** Returns the shared entries that a WorkloadEntry serves. There are two during a rename. */
export function entriesOf(objects: ObjectIndex, workload: LiveObject): LiveObject[] {
  return entriesSelecting(workload, objects).filter(isShareable);
}

/** Returns the shared entries that have one of these hosts. */
export function entriesWithHosts(objects: ObjectIndex, hosts: readonly string[]): LiveObject[] {
  return [...new Set(hosts.flatMap((host) => [...objects.find(host)]))].filter(isShareable);
}
