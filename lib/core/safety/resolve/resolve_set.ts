/**
 * Computes the resources to serve while some of the changes between two sets of resources in memory
 * are blocked. The `delivered` set is what is served for a source, or what a peer has accepted, and
 * the `desired` set is to replace it. `resolve.ts` makes the decisions.
 */
import {
  type BlockCause,
  type BlockedObject,
  keyOf,
  type ObjectName,
} from "../../../base/model/blocks.ts";
import { MCP_RESOURCE_TYPE_URL } from "../../../base/model/kind.ts";
import { namespaceOf, type Resource } from "../../../base/model/resource.ts";
import { Collection, type Collections } from "../../snapshot/collection.ts";
import { SERVICE_ENTRY, WORKLOAD_ENTRY } from "../../snapshot/instances.ts";
import { hostsOfEntry } from "../../snapshot/entry_hosts.ts";
import { referencesOfResource } from "../references.ts";
import { readRule, ruleOf } from "../tls/rule_set.ts";
import { workloadIndexes } from "../../snapshot/selection_indexes.ts";
import type { Change, Destination, EndpointLimits } from "./destination.ts";
import { RULE, trafficObjectOf } from "./host_changes.ts";
import { findByHost } from "./host_index.ts";
import { hasStaleEndpoints } from "./listed_endpoints.ts";
import type { TrafficObject } from "./needs.ts";
import { resolve } from "./resolve.ts";
import { findTlsOrder } from "./tls_waits.ts";

export interface ResourceChange extends ObjectName, Pick<Change, "cause" | "hasRefusedEndpoints"> {
  readonly delivered: Resource | undefined;
  readonly desired: Resource | undefined;
}

/** The source's grants and the other sources' objects, which only a destination knows. */
export interface Surroundings {
  /** Absent if the source has no restrictions. */
  readonly limitsOf?: ((served: Resource, newest: Resource) => EndpointLimits) | undefined;
  /** Returns the rules and the endpoints that other sources have for a host. */
  readonly othersFor?: ((kind: string, host: string) => readonly TrafficObject[]) | undefined;
  /** See {@link Destination}. The guard or an HA pair may serve an entry that the set lacks. */
  readonly retainedHostsOf?: Destination<Change>["retainedHostsOf"] | undefined;
}

export interface KeptObject {
  readonly block: BlockedObject;
  /** The delivered version, with the newest endpoints, or the weight for a primary, that it may have. */
  readonly served: Resource | undefined;
}

/** Returns the objects whose change waits, by key. `set` has the objects that do not change. */
export function resolveChanges(
  set: Collections,
  changes: readonly ResourceChange[],
  surroundings: Surroundings,
): Map<string, KeptObject> {
  const objects = new Map<string, KeptObject>();
  if (changes.every(({ cause }) => cause === undefined)) return objects;
  const kept = resolve(changes.map(withReferences), destinationOf(set, surroundings));
  for (const [change, { cause, entry, newest, route }] of kept) {
    const { kind, name, delivered } = change;
    const isStale = entry !== undefined && hasStaleEndpoints(entry, newest!);
    const block = { kind, name, ...cause, ...(isStale && { staleEndpoints: true }) };
    objects.set(keyOf(change), { block, served: entry ?? route ?? delivered });
  }
  return objects;
}

/** See {@link findTlsOrder}. `set` has the objects that do not change. */
export function findTlsOrderIn(
  set: Collections,
  changes: readonly ResourceChange[],
  first: (change: ObjectName) => boolean,
): Map<ResourceChange, ResourceChange> {
  return findTlsOrder(changes.map(withReferences), destinationOf(set, {}), first);
}

function withReferences(change: ResourceChange): Change & ResourceChange {
  const { kind, delivered, desired } = change;
  return {
    ...change,
    resource: desired,
    before: delivered && referencesOfResource(kind, delivered),
    after: desired && referencesOfResource(kind, desired),
  };
}

function destinationOf(
  set: Collections,
  { limitsOf, othersFor, retainedHostsOf }: Surroundings,
): Destination<Change & ResourceChange> {
  const objectsFor = (kind: string, host: string): TrafficObject[] => {
    const own = findByHost(kind, set.get(kind) ?? EMPTY, host);
    const others = (othersFor?.(kind, host) ?? []).map((one) => ({ ...one, isForeign: true }));
    return [...own.map((one) => trafficObjectOf(kind, one)), ...others];
  };
  return {
    servedOf: ({ delivered }) => delivered,
    limitsOf: (_, served, newest) => limitsOf?.(served, newest) ?? {},
    objectsFor,
    rulesFor: (host) => [
      ...findByHost(RULE, set.get(RULE) ?? EMPTY, host).flatMap(readRule),
      ...(othersFor?.(RULE, host) ?? [])
        .map(({ name, spec }) => ({ ...ruleOf(name, spec), isForeign: true })),
    ],
    ownHosts: () => Iterator.from(set.get(SERVICE_ENTRY) ?? EMPTY).flatMap(hostsOfEntry),
    retainedHostsOf: (entry) => retainedHostsOf?.(entry) ?? [],
    workloadsOf({ name, spec: { workloadSelector } }) {
      const all = set.get(WORKLOAD_ENTRY) ?? EMPTY;
      return workloadIndexes.of(all, undefined)
        .selectedBy(namespaceOf(name), workloadSelector?.labels ?? {})
        .map((one) => trafficObjectOf(WORKLOAD_ENTRY, all.get(one)!));
    },
  };
}

const EMPTY = Collection.empty(MCP_RESOURCE_TYPE_URL);

export interface ResolvedSet {
  /** `delivered` with every change that is not blocked. It is the same object if there is none. */
  readonly served: Collections;
  readonly blocks: readonly BlockedObject[];
}

/** Applies the changes between two sets, except those whose key is in `blocked`. */
export function resolveSet(
  delivered: Collections,
  desired: Collections,
  blocked: ReadonlySet<string>,
  cause: BlockCause,
  surroundings: Surroundings = {},
): ResolvedSet {
  const changes = changesBetween(delivered, desired)
    .map((change) => blocked.has(keyOf(change)) ? { ...change, cause } : change);
  const kept = resolveChanges(delivered, changes, surroundings);
  let served = delivered;
  for (const [kind, own] of Map.groupBy(changes, ({ kind }) => kind)) {
    const resources = own.flatMap((change) => {
      const object = kept.get(keyOf(change));
      return (object ? object.served : change.desired) ?? [];
    });
    const before = delivered.get(kind) ?? EMPTY;
    const after = before.patch(resources, own.map(({ name }) => name));
    if (after !== before) served = new Map(served).set(kind, after);
  }
  return { served, blocks: Array.from(kept.values(), ({ block }) => block) };
}

export function changesBetween(delivered: Collections, desired: Collections): ResourceChange[] {
  return [...new Set([...delivered.keys(), ...desired.keys()])].flatMap((kind) => {
    const from = delivered.get(kind) ?? EMPTY;
    const to = desired.get(kind) ?? EMPTY;
    const { changed, removed } = to.diff(from);
    return [...changed.map(({ name }) => name), ...removed]
      .map((name) => ({ kind, name, delivered: from.get(name), desired: to.get(name) }));
  });
}
