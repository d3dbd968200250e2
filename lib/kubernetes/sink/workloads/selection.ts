/** Finds the generated WorkloadEntries that a ServiceEntry selects, and the reverse. No I/O. */
import { namespaceOf } from "../../../base/model/resource.ts";
import { isWithdrawn, selectorKey, WITHDRAWN, workloadsKey } from "../live/index_keys.ts";
import type { ObjectIndex } from "../live/object_index.ts";
import { isGone, type LiveObject, parentOf } from "../live/objects.ts";
import { SELECTOR_KEY } from "../live/spec_summary.ts";

/** Returns the entries that select a generated WorkloadEntry, or would if it were not withdrawn. */
export function entriesSelecting(
  { name, selectedAs = "" }: Pick<LiveObject, "name" | "selectedAs">,
  objects: ObjectIndex,
): LiveObject[] {
  const key = selectorKey(namespaceOf(name), [SELECTOR_KEY, selectedAs.replace(WITHDRAWN, "")]);
  return [...objects.find(key)];
}

/** Yields all sites' generated WorkloadEntries for the selector value `id`, even withdrawn ones. */
export function workloadsFor(
  objects: ObjectIndex,
  namespace: string,
  id: string,
): IteratorObject<LiveObject> {
  return objects.find(workloadsKey(namespace, id)).values()
    .filter((one) => one.owner !== undefined && parentOf(one) !== undefined && !isGone(one));
}

/** Whether a generated WorkloadEntry has its selected label: it is not withdrawn, nor its tunnel down. */
export function isSelected(workload: LiveObject): boolean {
  const { selectedAs, tunnel } = workload;
  return selectedAs !== undefined && !isWithdrawn(workload) && (!tunnel || Boolean(tunnel.address));
}
