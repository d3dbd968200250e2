/** Applies {@link KeptSubsets} to generated WorkloadEntries. Does no I/O. */
import { namespaceOf } from "../../../model/resource.ts";
import { decodeObject } from "../../../snapshot/decode_object.ts";
import { hasAnyLabel, type KeptSubsets, missingLabels } from "../../../snapshot/kept_subsets.ts";
import type { Labelled } from "../../../snapshot/references.ts";
import type { ClusterChange } from "../blocked_objects.ts";
import { selectorKey, WITHDRAWN, workloadsKey } from "../index_keys.ts";
import type { ObjectIndex } from "../object_index.ts";
import { isGone, type LiveObject, summarizeDesired } from "../objects.ts";
import { SELECTOR_KEY } from "../spec_summary.ts";

/** Returns the changes of one owner that must wait, because they would empty a kept subset. */
export function findRetained<Change extends ClusterChange>(
  changes: readonly Change[],
  subsets: KeptSubsets,
  objects: ObjectIndex,
): Change[] {
  if (subsets.isEmpty) return [];
  return [...Map.groupBy(changes, selectionOf)].flatMap(([key, group]) => {
    const sample = group.find(({ live }) => live)?.live;
    const entries = sample ? entriesSelecting(sample, objects) : [];
    const labels = subsets.labelsFor(entries.flatMap(({ hosts }) => hosts));
    if (labels.length === 0) return [];
    const changed = new Set(group.map(({ name }) => name));
    const unchanged = [...objects.find(key)]
      .filter((one) => one.owner === sample!.owner && !isGone(one) && !changed.has(one.name));
    return retainedIn(group, unchanged.map(endpointOf), labels);
  });
}

/** Returns the entries that select a generated WorkloadEntry, or would if it were not withdrawn. */
export function entriesSelecting(
  { name, selectedAs = "" }: Pick<LiveObject, "name" | "selectedAs">,
  objects: ObjectIndex,
): LiveObject[] {
  const key = selectorKey(namespaceOf(name), [SELECTOR_KEY, selectedAs.replace(WITHDRAWN, "")]);
  return [...objects.find(key)];
}

/** An endpoint that keeps its old label lacks its new one, so the search repeats. */
function retainedIn<Change extends ClusterChange>(
  changes: readonly Change[],
  staying: readonly Labelled[],
  labels: readonly string[],
): Change[] {
  const written = changes.flatMap(({ kind, resource }): Labelled[] =>
    resource ? [decodeObject(kind, resource).spec] : []
  );
  const missing = missingLabels(labels, [...staying, ...written]);
  const { retained = [], others = [] } = Object.groupBy(
    changes,
    ({ live }) => live && hasAnyLabel(endpointOf(live), missing) ? "retained" : "others",
  );
  if (retained.length === 0) return [];
  const kept = retained.map(({ live }) => endpointOf(live!));
  return [...retained, ...retainedIn(others, [...staying, ...kept], labels)];
}

function selectionOf({ name, live, resource }: ClusterChange): string {
  const { selectedAs = "" } = live ?? summarizeDesired(resource!);
  return workloadsKey(namespaceOf(name), selectedAs);
}

function endpointOf({ spec }: LiveObject): Labelled {
  return JSON.parse(spec);
}
