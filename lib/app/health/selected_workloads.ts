/** Presents the WorkloadEntries that a local service selects as that service's endpoints. */
import { namespaceOf, type Resource } from "../../base/model/resource.ts";
import type { Endpoint } from "../../base/model/service.ts";
import { parseRecord } from "../../base/model/service_record.ts";
import { entriesOf, workloadsOf } from "../../core/rollout/overlay.ts";
import type { Collection } from "../../core/snapshot/collection.ts";
import {
  labelsOfWorkload,
  selectorIndexes,
  workloadIndexes,
} from "../../core/snapshot/selection_indexes.ts";
import type { Snapshot } from "../../core/snapshot/snapshot.ts";
import { onAllPorts } from "../../core/view/service_of_entry.ts";
import { touchedNames, usedEndpoint } from "../../core/view/workloads.ts";
import { localManifest } from "../../core/view/zero_weighted.ts";
import { readEndpointSource } from "../../base/wire/entry_head.ts";
import { contentHash } from "../../base/wire/hash.ts";
import { WORKLOAD_ENTRY } from "../../core/snapshot/instances.ts";

export interface ResolvedRecord extends Resource {
  /** The name of each endpoint's WorkloadEntry. Absent if the endpoints are inline. */
  readonly workloads?: readonly string[];
}

export class SelectedWorkloads {
  #followed: readonly Snapshot[] = [];
  /** The collections of the last look-ups, whose indexes the next ones continue from. */
  #entries: Collection | undefined;
  #workloads: Collection | undefined;

  /** Returns the services whose selection may differ from that in the previous snapshots. */
  follow(snapshots: readonly Snapshot[]): Set<string> {
    const before = this.#followed;
    this.#followed = snapshots;
    const services = new Set<string>();
    if (before.length === 0) return services;
    for (let index = 0; index < Math.max(before.length, snapshots.length); index++) {
      const from = before[index] ?? before[0]!;
      const to = snapshots[index] ?? snapshots[0]!;
      const touched = touchedNames(to, from);
      for (const snapshot of [from, to]) {
        for (const workload of touched) {
          for (const name of this.selecting(snapshot, workload)) services.add(name);
        }
      }
    }
    return services;
  }

  /** Returns the names of the ServiceEntries, from any source, that select a WorkloadEntry. */
  selecting(snapshot: Snapshot, name: string): readonly string[] {
    const workload = workloadsOf(snapshot).get(name);
    if (workload === undefined) return [];
    const index = selectorIndexes.of(entriesOf(snapshot), this.#entries);
    this.#entries = entriesOf(snapshot);
    return index.selecting(namespaceOf(name), labelsOfWorkload(workload));
  }

  /** Returns a service's record. With a selector, its content and version cover the selection. */
  recordOf(snapshot: Snapshot, name: string): ResolvedRecord | undefined {
    const record = snapshot.services.get(name);
    const all = workloadsOf(snapshot);
    if (record === undefined || all.size === 0) return record;
    const entry = entriesOf(snapshot).get(name);
    if (entry === undefined || !readEndpointSource(entry.bytes).selector) return record;
    const { file, service } = parseRecord(record);
    if (service.workloadSelector === undefined) return record;
    const index = workloadIndexes.of(all, this.#workloads);
    this.#workloads = all;
    const selected = [...index.selectedBy(service.namespace, service.workloadSelector)].sort();
    const workloads: string[] = [];
    const endpoints: Endpoint[] = [];
    for (const workload of selected) {
      const endpoint = endpointOf(snapshot, workload);
      if (endpoint === undefined) continue;
      workloads.push(workload);
      endpoints.push(onAllPorts(endpoint, service.ports));
    }
    const json = JSON.stringify({ file, service: { ...service, endpoints } });
    const version = contentHash([json, ...workloads]);
    return { name, version, bytes: new TextEncoder().encode(json), workloads };
  }
}

/**
 * A remote source must not choose where checks and their secret headers go. Its entries lose their
 * address, so they are not checked and count as healthy.
 */
function endpointOf(snapshot: Snapshot, name: string): Endpoint | undefined {
  const manifest = localManifest(WORKLOAD_ENTRY, name, snapshot);
  const endpoint = usedEndpoint(workloadsOf(snapshot).get(name)!, manifest);
  const isRemote = snapshot.origins?.get(WORKLOAD_ENTRY)?.get(name) !== undefined;
  return endpoint && isRemote ? { ...endpoint, address: "" } : endpoint;
}
