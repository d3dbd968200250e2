/**
 * To divide the edit of a route into stages, the objects in the cluster must be compared with the
 * wanted ones. This indexes both versions of one owner's objects by host, and turns generated
 * WorkloadEntries back into inline endpoints. No I/O.
 */
import { cachedByIdentity } from "../../../base/util/cached_by_identity.ts";
import { canonicalJson } from "../../../base/util/canonical_json.ts";
import { Multimap } from "../../../base/util/indexes/multimap.ts";
import { keyOf, type ObjectName } from "../../../base/model/blocks.ts";
import { namespaceOf, type Resource } from "../../../base/model/resource.ts";
import { MEAN_WEIGHT, SOURCE_LABEL } from "../../../base/model/shared_hosts.ts";
import { type EntryFields, targetOf } from "../../../core/snapshot/endpoints.ts";
import { SERVICE_ENTRY } from "../../../core/snapshot/instances.ts";
import { routedSubsets, type SubsetName } from "../../../core/safety/resolve/needs.ts";
import type { Surroundings } from "../../../core/safety/stages/edit.ts";
import {
  connectionsOf,
  hostsOf,
  STAGED_KINDS,
  type StagedObject,
} from "../../../core/safety/stages/objects.ts";
import { decodeEntry } from "../../../base/wire/decode_entry.ts";
import { isWithdrawn, splitKey, WITHDRAWN, workloadsKey } from "../live/index_keys.ts";
import { foldEntry, resourceOfLive } from "../live/live_resources.ts";
import type { ObjectIndex } from "../live/object_index.ts";
import { isGone, type LiveObject, parentOf, summarizeDesired } from "../live/objects.ts";
import { SELECTOR_KEY } from "../live/spec_summary.ts";
import type { Collections } from "../../../core/snapshot/collection.ts";

/** The two versions of an object. At least one exists. */
export interface ObjectVersions extends ObjectName {
  live?: LiveObject;
  wanted?: Resource;
}

/** Returns the index keys of an entry from its summary, because entries are too many to decode. */
function connectionsOfEntry(
  name: string,
  { hosts, selector }: Pick<LiveObject, "hosts" | "selector">,
): string[] {
  const spec = { hosts, ...(selector && { workloadSelector: { labels: selector } }) };
  return connectionsOf(SERVICE_ENTRY, name, spec, {});
}

const connectionsOfLive = cachedByIdentity((live: LiveObject): readonly string[] => {
  if (live.kind === SERVICE_ENTRY) return connectionsOfEntry(live.name, live);
  const resource = resourceOfLive(live);
  return resource ? hostsOf({ kind: live.kind, resource }) : [keyOf(live)];
});

const connectionsOfWantedEntry = cachedByIdentity((entry: Resource): readonly string[] =>
  connectionsOfEntry(entry.name, summarizeDesired(entry))
);

export class OwnerObjects {
  readonly #objects: ObjectIndex;
  readonly #byKey = new Map<string, ObjectVersions>();
  readonly #byHost = new Multimap<ObjectVersions>();
  /** The owner's generated WorkloadEntries, by the value that selects them. */
  readonly #generated = new Multimap<LiveObject>();

  constructor(objects: ObjectIndex) {
    this.#objects = objects;
  }

  /** Fills the index. Call it once, before any lookup. Yields after each object. */
  *read(owned: readonly LiveObject[], desired: Collections): Generator<void, void> {
    for (const live of owned) {
      if (isGone(live) || !STAGED_KINDS.includes(live.kind)) continue;
      if (parentOf(live) === undefined) this.#add(live, connectionsOfLive(live)).live = live;
      else this.#generated.add(live.selectedAs?.replace(WITHDRAWN, "") ?? "", live);
      yield;
    }
    for (const kind of STAGED_KINDS) {
      for (const resource of desired.get(kind) ?? []) {
        const hosts = kind === SERVICE_ENTRY
          ? connectionsOfWantedEntry(resource)
          : hostsOf({ kind, resource });
        this.#add({ kind, name: resource.name }, hosts).wanted = resource;
        yield;
      }
    }
  }

  /** Takes any result of `hostsOf`, such as the key of an object. */
  having(host: string): ReadonlySet<ObjectVersions> {
    return this.#byHost.get(host);
  }

  /** Returns a text that changes with the live version and its generated WorkloadEntries. */
  stateOf({ live }: ObjectVersions): string {
    const parts = live ? [live, ...this.#workloadsOf(live)] : [];
    return parts.map(({ name, digest }) => `${name} ${digest}`).sort().join();
  }

  /** Returns a live object with its generated WorkloadEntries as endpoints, if it is readable. */
  asSent({ kind, live, wanted }: ObjectVersions): StagedObject | undefined {
    if (live === undefined) return undefined;
    const resource = live.selector?.[SELECTOR_KEY] === undefined
      ? resourceOfLive(live)
      : foldEntry(live, onScaleOf(wanted, onePerPlace(live, this.#workloadsOf(live))));
    return resource && { kind, resource };
  }

  /** Returns the endpoints that other sites have in the entries among `versions`. */
  othersIn(versions: readonly ObjectVersions[]): NonNullable<Surroundings["others"]> {
    return versions.flatMap(({ live }) => {
      const id = live?.selector?.[SELECTOR_KEY];
      if (live === undefined || id === undefined) return [];
      return [...this.#objects.find(workloadsKey(namespaceOf(live.name), id))]
        .filter((one) => one.owner !== live.owner && !isGone(one) && !isWithdrawn(one))
        .map(({ spec }) => ({ hosts: live.hosts, labels: JSON.parse(spec).labels ?? {} }));
    });
  }

  /** Returns the subsets of the entries among `versions` to which other owners route. */
  routedByOthers(versions: readonly ObjectVersions[]): SubsetName[] {
    const entries = versions.flatMap(({ kind, live }) => kind === SERVICE_ENTRY && live || []);
    return entries.flatMap(({ hosts, owner }) =>
      hosts.flatMap((host) => [...this.#objects.find(splitKey(host))])
        .filter((route) => (route.owner ?? owner) !== owner && !isGone(route))
        .flatMap(({ spec }) => routedSubsets(JSON.parse(spec)))
    );
  }

  #workloadsOf({ selector }: LiveObject): LiveObject[] {
    const id = selector?.[SELECTOR_KEY];
    return id === undefined ? [] : [...this.#generated.get(id)];
  }

  #add({ kind, name }: ObjectName, hosts: readonly string[]): ObjectVersions {
    const key = keyOf({ kind, name });
    const versions = this.#byKey.get(key) ?? { kind, name };
    this.#byKey.set(key, versions);
    for (const host of hosts) this.#byHost.add(host, versions);
    return versions;
  }
}

/**
 * While the ports of an entry change, an endpoint has a WorkloadEntry for each version of them. Those
 * with different labels both count, because routes may need either. The order decides which of them
 * gets which name in a stage, so it must not depend on the order of writes.
 */
function onePerPlace(entry: LiveObject, workloads: readonly LiveObject[]): LiveObject[] {
  const { ports = [] }: EntryFields = JSON.parse(entry.spec);
  const placeOf = ({ spec }: LiveObject): string => {
    const { network, address, labels, ports: own = {} } = JSON.parse(spec);
    const targets = ports.map(({ name, number, targetPort }) =>
      own[name] ?? (targetPort || number)
    );
    return `${network} ${address} ${targets} ${canonicalJson(labels ?? {})}`;
  };
  const byPlace = new Map(workloads.map((one) => [placeOf(one), one]));
  return [...byPlace.keys()].sort().map((place) => byPlace.get(place)!);
}

/** The weights of a shared entry are scaled, and must be comparable with the wanted ones again. */
function onScaleOf(wanted: Resource | undefined, workloads: readonly LiveObject[]): LiveObject[] {
  const specs: Weighted[] = workloads.map(({ spec }) => JSON.parse(spec));
  const { ports = [], endpoints = [] } = (wanted && decodeEntry(wanted))?.entry ?? {};
  const instanceOf = ({ address, ports: own = {} }: Weighted): string =>
    `${address} ${ports.map((port) => own[port.name] ?? targetOf(port))}`;
  // An endpoint whose port changes is known only by its address.
  const factor = scaleBetween(specs, endpoints, instanceOf) ??
    scaleBetween(specs, endpoints, ({ address = "" }) => address) ?? meanScaleOf(endpoints);
  return workloads.map((workload, at) => {
    const spec = specs[at]!;
    if (spec.labels?.[SOURCE_LABEL] === undefined) return workload;
    const weight = Math.max(1, Math.round(weightOf(spec) * factor));
    return { ...workload, spec: JSON.stringify({ ...spec, weight }) };
  });
}

interface Weighted {
  readonly address?: string;
  readonly ports?: Readonly<Record<string, number>>;
  readonly weight?: number;
  readonly labels?: Readonly<Record<string, string>>;
}

function weightOf({ weight }: Weighted): number {
  return weight || 1;
}

/**
 * Returns the factor from served to wanted weights. It comes from the endpoints that both have, because
 * the mean of a stage includes the retained ones, whose weights would then grow with every plan.
 */
function scaleBetween(
  served: readonly Weighted[],
  wanted: readonly Weighted[],
  idOf: (endpoint: Weighted) => string,
): number | undefined {
  const heaviestOf = (some: readonly Weighted[], others: readonly Weighted[]) => {
    const common = new Set(others.map(idOf));
    return some.filter((one) => common.has(idOf(one)))
      .reduce((most, one) => Math.max(most, weightOf(one)), 0);
  };
  const anchor = heaviestOf(served, wanted);
  return anchor > 0 ? heaviestOf(wanted, served) / anchor : undefined;
}

function meanScaleOf(wanted: readonly Weighted[]): number {
  const total = wanted.reduce((sum, one) => sum + weightOf(one), 0);
  return (total / wanted.length || 1) / MEAN_WEIGHT;
}
