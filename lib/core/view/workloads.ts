/** Matches WorkloadEntries with the services that select them, in time for what changed. */
import { SelectorOwners } from "../../base/util/indexes/label_indexes.ts";
import { namespaceOf, type Resource } from "../../base/model/resource.ts";
import type { Endpoint, Service } from "../../base/model/service.ts";
import { isMarkedUnhealthy } from "../../base/model/workload_health.ts";
import type { Collection } from "../snapshot/collection.ts";
import { labelsOfWorkload, workloadIndexes } from "../snapshot/selection_indexes.ts";
import type { Snapshot } from "../snapshot/snapshot.ts";
import { mcpResourceCodec, workloadEntryCodec } from "../../base/wire/messages.ts";
import { WireError } from "../../base/wire/wire_error.ts";
import { toEndpoint } from "./service_of_entry.ts";
import { changedManifests, changedNames } from "./changed_names.ts";
import { isZeroWeighted, localManifest } from "./zero_weighted.ts";

const KIND = "WorkloadEntry";

type Selecting = Pick<Service, "namespace" | "workloadSelector">;

/** The WorkloadEntries of the latest snapshot, and the services that have asked for some. */
export class Workloads {
  readonly #services = new Map<string, Selecting>();
  readonly #selectors = new SelectorOwners();
  #snapshot: Snapshot | undefined;
  /** The entries at the last selection, whose index the next one continues from. */
  #indexed: Collection | undefined;

  /** Applies a snapshot. Returns the keys of the services whose selection may have changed. */
  update(snapshot: Snapshot): string[] {
    const before = this.#snapshot;
    this.#snapshot = snapshot;
    if (before === undefined || this.#services.size === 0) return [];
    return [...touchedNames(snapshot, before)].flatMap((name) =>
      [before, snapshot].flatMap(({ collections }) => {
        const entry = collections.get(KIND)?.get(name);
        return entry ? this.#selectors.selecting(namespaceOf(name), labelsOfWorkload(entry)) : [];
      })
    );
  }

  /**
   * Returns the endpoints that a service selects, sorted by the names of their entries, and follows
   * them until {@link forget}. As in Istio, an empty selector matches nothing.
   */
  select(key: string, service: Selecting): Endpoint[] {
    const { namespace, workloadSelector: selector } = service;
    if (selector === undefined) return [];
    this.#services.set(key, service);
    this.#selectors.add(key, namespace, selector);
    const entries = this.#snapshot!.collections.get(KIND);
    if (entries === undefined) return [];
    const index = workloadIndexes.of(entries, this.#indexed);
    this.#indexed = entries;
    return [...index.selectedBy(namespace, selector)].sort().flatMap((name) =>
      usedEndpoint(entries.get(name)!, localManifest(KIND, name, this.#snapshot!)) ?? []
    );
  }

  /** Must be called before a service selects with another selector. */
  forget(key: string): void {
    const service = this.#services.get(key);
    if (service === undefined) return;
    this.#services.delete(key);
    this.#selectors.delete(key, service.namespace, service.workloadSelector!);
  }
}

/** Returns the names of entries whose resource, manifest or source changed. */
export function touchedNames(snapshot: Snapshot, before: Snapshot): ReadonlySet<string> {
  return new Set([
    ...changedNames(snapshot.collections.get(KIND), before.collections.get(KIND)),
    ...changedManifests(KIND, snapshot, before),
    ...changedNames(snapshot.origins?.get(KIND), before.origins?.get(KIND)),
  ]);
}

/** The endpoint of each entry, shared by all catalogues, and the manifest that it was read with. */
const endpoints = new WeakMap<Resource, readonly [Resource | undefined, Endpoint | undefined]>();

/** Returns undefined for an entry that gets no traffic. */
export function usedEndpoint(
  entry: Resource,
  manifest: Resource | undefined,
): Endpoint | undefined {
  const known = endpoints.get(entry);
  if (known !== undefined && known[0] === manifest) return known[1];
  const endpoint = isZeroWeighted(manifest) ? undefined : endpointOf(entry);
  endpoints.set(entry, [manifest, endpoint]);
  return endpoint;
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
