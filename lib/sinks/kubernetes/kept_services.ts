/** Reads from a cluster the services whose newest endpoints may be missing there. Does no I/O. */
import type { BlockCause } from "../../model/blocks.ts";
import { namespaceOf, type Resource } from "../../model/resource.ts";
import type { Collections } from "../../publish/source_states.ts";
import type { KeptService } from "../../snapshot/empty_subsets.ts";
import { SERVICE_ENTRY } from "../../snapshot/instances.ts";
import type { Labelled } from "../../snapshot/references.ts";
import { workloadsKey } from "./index_keys.ts";
import type { ObjectIndex } from "./object_index.ts";
import { isGone, type LiveObject, selectsGenerated, summarizeDesired } from "./objects.ts";
import type { PhasedStep } from "./phases.ts";
import { SELECTOR_KEY } from "./spec_summary.ts";
import { entriesSelecting } from "./workloads/retained.ts";

type BlockedChange = Pick<PhasedStep, "kind" | "name" | "live" | "resource" | "parent">;

/** `blocked` may include the failed writes of generated WorkloadEntries. */
export function* keptServices(
  blocked: Iterable<readonly [BlockedChange, BlockCause]>,
  objects: ObjectIndex,
): Generator<KeptService, void> {
  const seen = new Set<LiveObject>();
  for (const [change, cause] of blocked) {
    for (const entry of entriesOf(change, objects)) {
      if (seen.has(entry) || isGone(entry)) continue;
      seen.add(entry);
      const endpoints = endpointsOf(entry, objects);
      if (endpoints === undefined) continue;
      yield { name: change.parent ?? change.name, cause, hosts: entry.hosts, endpoints };
    }
  }
}

/** Yields the new entries of these changes. Only `desired` has the addresses that grants refuse. */
export function* plannedEntries(
  changes: readonly BlockedChange[],
  desired: Collections,
): Generator<Resource, void> {
  for (const { kind, name, resource, parent } of changes) {
    if (kind !== SERVICE_ENTRY && parent === undefined) continue;
    const entry = desired.get(SERVICE_ENTRY)?.get(parent ?? name);
    if (entry !== undefined) yield entry;
    if (resource !== undefined && parent === undefined) yield resource;
  }
}

function entriesOf(change: BlockedChange, objects: ObjectIndex): LiveObject[] {
  const { kind, name, live, resource, parent } = change;
  if (parent === undefined) return kind === SERVICE_ENTRY && live ? [live] : [];
  const { selectedAs = "" } = summarizeDesired(resource!);
  return entriesSelecting({ name, selectedAs }, objects);
}

/** Returns undefined if the entry selects the user's own workloads, which do not wait for it. */
function endpointsOf(entry: LiveObject, objects: ObjectIndex): Labelled[] | undefined {
  if (entry.selector === undefined) return JSON.parse(entry.spec).endpoints ?? [];
  if (!selectsGenerated(entry)) return undefined;
  const key = workloadsKey(namespaceOf(entry.name), entry.selector[SELECTOR_KEY]!);
  return [...objects.find(key)].filter((one) => !isGone(one)).map(({ spec }) => JSON.parse(spec));
}
