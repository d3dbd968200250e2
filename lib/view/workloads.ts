/** Indexes WorkloadEntries for services that have a workload selector. */
import type { Resource } from "../model/resource.ts";
import type { Endpoint } from "../model/service.ts";
import { isMarkedUnhealthy } from "../model/workload_health.ts";
import type { Snapshot } from "../snapshot/snapshot.ts";
import { mcpResourceCodec, workloadEntryCodec } from "../wire/messages.ts";
import { WireError } from "../wire/wire_error.ts";
import { toEndpoint } from "./service_of_entry.ts";
import { changedManifests, changedNames } from "./changed_names.ts";
import { isZeroWeighted, localManifest } from "./zero_weighted.ts";
import { endpointsWith } from "./shared/served_parts.ts";

const KIND = "WorkloadEntry";

/** The WorkloadEntries of the latest snapshot. */
export class Workloads {
  /** By namespace, then by name. */
  readonly #byNamespace = new Map<string, Map<string, Endpoint>>();
  #snapshot: Snapshot | undefined;

  /** Applies a snapshot. Returns the namespaces in which a WorkloadEntry changed. */
  update(snapshot: Snapshot): ReadonlySet<string> {
    const touched = new Set<string>();
    for (const name of touchedNames(snapshot, this.#snapshot)) {
      const resource = snapshot.collections.get(KIND)?.get(name);
      const isUsed = resource !== undefined && !isZeroWeighted(localManifest(KIND, name, snapshot));
      this.#set(name, isUsed ? endpointOf(resource) : undefined, touched);
    }
    this.#snapshot = snapshot;
    return touched;
  }

  /**
   * Returns the endpoints in the namespace that have all the labels, sorted by name. As in Istio,
   * an empty selector matches nothing.
   */
  select(namespace: string, labels: Readonly<Record<string, string>>): Endpoint[] {
    if (Object.keys(labels).length === 0) return [];
    const all = [...this.#byNamespace.get(namespace) ?? []].sort(([a], [b]) => (a < b ? -1 : 1));
    return endpointsWith(all.map(([, endpoint]) => endpoint), labels);
  }

  #set(name: string, endpoint: Endpoint | undefined, touched: Set<string>): void {
    const namespace = name.slice(0, name.indexOf("/"));
    const here = this.#byNamespace.get(namespace) ?? new Map<string, Endpoint>();
    if (endpoint === undefined) here.delete(name);
    else here.set(name, endpoint);
    if (here.size === 0) this.#byNamespace.delete(namespace);
    else this.#byNamespace.set(namespace, here);
    touched.add(namespace);
  }
}

/** Returns the names of entries whose resource or manifest changed. */
function touchedNames(snapshot: Snapshot, before: Snapshot | undefined): ReadonlySet<string> {
  const entries = changedNames(snapshot.collections.get(KIND), before?.collections.get(KIND));
  return new Set([...entries, ...changedManifests(KIND, snapshot, before)]);
}

/** Returns undefined if the bytes are not a WorkloadEntry, or if the entry is unhealthy. */
function endpointOf({ bytes }: Resource): Endpoint | undefined {
  try {
    const { metadata, body } = mcpResourceCodec.decode(bytes);
    if (body === undefined || isMarkedUnhealthy(metadata?.annotations ?? {})) return undefined;
    const endpoint = toEndpoint(workloadEntryCodec.decode(body.value));
    // Metadata labels override spec labels, as in Istio's ConvertWorkloadEntry.
    return { ...endpoint, labels: { ...endpoint.labels, ...metadata?.labels } };
  } catch (error) {
    if (!(error instanceof WireError)) throw error;
    return undefined;
  }
}
