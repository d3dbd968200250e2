/** Matches WorkloadEntries with the services that select them, in time for what changed. */
import { LabelledItems } from "../base/indexes/label_indexes.ts";
import { SelectorIndex } from "../base/indexes/selector_index.ts";
import { namespaceOf, type Resource } from "../model/resource.ts";
import type { Endpoint, Service } from "../model/service.ts";
import { isMarkedUnhealthy } from "../model/workload_health.ts";
import type { Snapshot } from "../snapshot/snapshot.ts";
import { mcpResourceCodec, workloadEntryCodec } from "../wire/messages.ts";
import { WireError } from "../wire/wire_error.ts";
import { toEndpoint } from "./service_of_entry.ts";
import { changedManifests, changedNames } from "./changed_names.ts";
import { isZeroWeighted, localManifest } from "./zero_weighted.ts";

const KIND = "WorkloadEntry";

/** Number of entries read between yields. */
const YIELD_INTERVAL = 100;

/** The services that have one selector, and what it selects. */
interface Selection {
  /** Service keys. */
  readonly services: Set<string>;
  /** Names of WorkloadEntries. */
  readonly entries: Set<string>;
}

/** The WorkloadEntries of the latest snapshot, and the selectors of the services. */
export class Workloads {
  /** By `namespace/name`. */
  readonly #endpoints = new Map<string, Endpoint>();
  readonly #labelled = new LabelledItems();
  /** By namespace. */
  readonly #selectors = new Map<string, SelectorIndex<Selection>>();
  /** By service key. */
  readonly #selections = new Map<string, Selection>();
  /** Names of the entries that changed and have not been read yet. */
  readonly #unread = new Set<string>();
  #snapshot: Snapshot | undefined;

  /**
   * Applies a snapshot, and adds the keys of the services whose endpoints changed to `touched`. May
   * be abandoned at any yield.
   */
  *updateSteps(snapshot: Snapshot, touched: Set<string>): Generator<void, void> {
    for (const name of touchedNames(snapshot, this.#snapshot)) this.#unread.add(name);
    this.#snapshot = snapshot;
    let read = 0;
    for (const name of this.#unread) {
      const resource = snapshot.collections.get(KIND)?.get(name);
      const isUsed = resource !== undefined && !isZeroWeighted(localManifest(KIND, name, snapshot));
      this.#set(name, isUsed ? endpointOf(resource) : undefined, touched);
      this.#unread.delete(name);
      if (++read % YIELD_INTERVAL === 0) yield;
    }
  }

  /** Starts to follow a service's selector. As in Istio, an empty selector matches nothing. */
  addService(key: string, { namespace, workloadSelector: selector = {} }: Service): void {
    if (Object.keys(selector).length === 0) return;
    const selectors = this.#selectors.get(namespace) ?? new SelectorIndex<Selection>();
    this.#selectors.set(namespace, selectors);
    const selection = selectors.get(selector) ??
      { services: new Set(), entries: new Set(this.#labelled.selectedBy(namespace, selector)) };
    selectors.set(selector, selection);
    selection.services.add(key);
    this.#selections.set(key, selection);
  }

  removeService(key: string, { namespace, workloadSelector }: Service): void {
    const selection = this.#selections.get(key);
    if (selection === undefined) return;
    this.#selections.delete(key);
    selection.services.delete(key);
    if (selection.services.size > 0) return;
    const selectors = this.#selectors.get(namespace)!;
    selectors.delete(workloadSelector!);
    if (selectors.isEmpty) this.#selectors.delete(namespace);
  }

  /** Returns the endpoints that a service selects, sorted by the names of their entries. */
  selectedBy(key: string): Endpoint[] {
    const names = this.#selections.get(key)?.entries ?? [];
    return [...names].sort().map((name) => this.#endpoints.get(name)!);
  }

  #set(name: string, endpoint: Endpoint | undefined, touched: Set<string>): void {
    const namespace = namespaceOf(name);
    const index = ({ labels }: Endpoint, change: "add" | "delete") => {
      this.#labelled[change](name, namespace, labels);
      for (const { services, entries } of this.#selectors.get(namespace)?.matching(labels) ?? []) {
        entries[change](name);
        for (const key of services) touched.add(key);
      }
    };
    const previous = this.#endpoints.get(name);
    if (previous !== undefined) index(previous, "delete");
    if (endpoint === undefined) return void this.#endpoints.delete(name);
    this.#endpoints.set(name, endpoint);
    index(endpoint, "add");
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
