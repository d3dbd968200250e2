/** Relates the ServiceEntries that Pinnace owns to the WorkloadEntries that they select. No I/O. */
import { isMapping } from "../../../../base/util/is_mapping.ts";
import { hasLabels } from "../../../../base/model/in_service.ts";
import { namespaceOf } from "../../../../base/model/resource.ts";
import { selectorKey, WITHDRAWN, workloadsKey } from "../../../sink/live/index_keys.ts";
import type { ObjectIndex } from "../../../sink/live/object_index.ts";
import { isGone, type LiveObject } from "../../../sink/live/objects.ts";
import type { PlannedObject } from "../../../sink/live/placement.ts";
import { SELECTOR_KEY } from "../../../sink/live/spec_summary.ts";
import { SERVICE_ENTRY, WORKLOAD_ENTRY } from "../../../../core/snapshot/instances.ts";
import type { StringMap } from "../../../../base/wire/messages.ts";

export function isOwnedEntry(live: LiveObject): boolean {
  return live.kind === SERVICE_ENTRY && live.owner !== undefined && live.isWritten && !isGone(live);
}

/** A withdrawn WorkloadEntry counts as selected, because it can return at any time. */
export function entriesSelecting(objects: ObjectIndex, workload: PlannedObject): LiveObject[] {
  if (workload.kind !== WORKLOAD_ENTRY) return [];
  const labels = { ...workload.spec.labels as StringMap, ...workload.labels };
  if (SELECTOR_KEY in labels) labels[SELECTOR_KEY] = labels[SELECTOR_KEY]!.replace(WITHDRAWN, "");
  return Object.entries(labels)
    .flatMap((label) => [...objects.find(selectorKey(namespaceOf(workload.name), label))])
    .filter((one) => isOwnedEntry(one) && hasLabels({ labels }, one.selector!));
}

export function selectedBy(objects: ObjectIndex, { name, spec }: PlannedObject): LiveObject[] {
  if (!isMapping(spec.workloadSelector)) return [];
  const selector = (spec.workloadSelector.labels ?? {}) as StringMap;
  const namespace = namespaceOf(name);
  const id = selector[SELECTOR_KEY];
  const isSelected = (one: LiveObject): boolean =>
    namespaceOf(one.name) === namespace &&
    hasLabels({ labels: { ...one.workloadLabels, ...one.labels } }, selector);
  const selected = id === undefined
    ? objects.ofKind(WORKLOAD_ENTRY).filter(isSelected)
    : objects.find(workloadsKey(namespace, id));
  return [...selected].filter((one) => !isGone(one));
}
