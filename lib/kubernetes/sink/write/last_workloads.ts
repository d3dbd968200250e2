/**
 * An entry with `resolution: DNS` that selects no WorkloadEntry crashes an istiod that has a waypoint,
 * before 1.30.9, 1.31.5 and 1.32.1. The last WorkloadEntry may be that of any site, also while the
 * entry's owner is offline. So the writer that takes it away first suspends the entry: it makes it
 * STATIC, and keeps its selector. `replica/suspended_entries.ts` undoes that. No I/O.
 */
import { namespaceOf } from "../../../base/model/resource.ts";
import { SERVICE_ENTRY } from "../../../core/snapshot/instances.ts";
import type { ObjectIndex } from "../live/object_index.ts";
import { isGone, type LiveObject } from "../live/objects.ts";
import { entriesSelecting, isSelected, workloadsFor } from "../workloads/selection.ts";

/** The WorkloadEntries that requests are taking away. Those run in parallel, and for several sites. */
const leaving = new WeakSet<LiveObject>();

export interface Leave extends Disposable {
  /** The entries to suspend before the request. */
  readonly emptied: readonly LiveObject[];
}

/** Counts an object as gone until the result is disposed of. */
export function startLeaving(live: LiveObject, objects: ObjectIndex): Leave {
  const known = objects.get(live.kind, live.name) ?? live;
  leaving.add(known);
  const emptied = isSelected(live) ? entriesLeftEmpty(live, objects) : [];
  return { emptied, [Symbol.dispose]: () => void leaving.delete(known) };
}

function entriesLeftEmpty(workload: LiveObject, objects: ObjectIndex): LiveObject[] {
  const entries = entriesSelecting(workload, objects)
    .filter((one) => one.kind === SERVICE_ENTRY && one.isDns && one.owner && !isGone(one));
  const isLast = entries.length > 0 &&
    workloadsFor(objects, namespaceOf(workload.name), workload.selectedAs!)
      .every((one) => !isSelected(one) || leaving.has(one));
  return isLast ? entries : [];
}
