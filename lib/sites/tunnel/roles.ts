/**
 * A target's role is a hash of its services, service ports and subsets. A proxy sends the same
 * requests to all targets of one role, so one of them may take over the port of another.
 */
import { cachedByIdentity } from "../../base/util/cached_by_identity.ts";
import { SOURCE_LABEL } from "../../core/convert/source_label.ts";
import { namespaceOf, type Resource } from "../../base/model/resource.ts";
import type { TunnelTarget } from "../../base/model/tunnel.ts";
import type { Collection } from "../../core/snapshot/collection.ts";
import { type DecodedObject, decodeObject } from "../../core/snapshot/decode_object.ts";
import { SERVICE_ENTRY } from "../../core/snapshot/instances.ts";
import { readEndpointSource } from "../../base/wire/entry_head.ts";
import { contentHash } from "../../base/wire/hash.ts";
import type { ServiceEntry, StringMap, WorkloadEntry } from "../../base/wire/messages.ts";
import { type DeclaredEndpoints, targetsByPort } from "./targets.ts";

export type Roles = ReadonlyMap<TunnelTarget, string>;

/** One port of one endpoint. */
export interface Use {
  readonly target: TunnelTarget;
  readonly namespace: string;
  /** Undefined for a WorkloadEntry, whose labels determine its services. */
  readonly hosts: readonly string[] | undefined;
  /** The service's port number. A WorkloadEntry knows only the name. */
  readonly port: number | string;
  /** Each is `key=value`. */
  readonly labels: readonly string[];
}

/** The labels by which any known subset or service selects endpoints, as `key=value`. */
export interface SelectedLabels {
  readonly bySubsets: Pick<ReadonlySet<string>, "has">;
  readonly byServices: Pick<ReadonlySet<string>, "has">;
}

/** The mesh may have rules that a receiver cannot see. By Istio's convention, they select by this. */
const VERSION_PREFIX = "version=";

/** Istio gives an endpoint these labels for the parts of its locality. */
const LOCALITY_LABELS = [
  "topology.kubernetes.io/region",
  "topology.kubernetes.io/zone",
  "topology.istio.io/subzone",
];

export function usesOf(
  name: string,
  object: DecodedObject,
  { endpoints, ports }: DeclaredEndpoints,
): Use[] {
  const namespace = namespaceOf(name);
  const isEntry = ports !== undefined;
  const hosts = isEntry ? (object.spec as ServiceEntry).hosts : undefined;
  return endpoints.flatMap((endpoint) => {
    const labels = labelsOf(endpoint, isEntry ? {} : object.labels);
    return Array.from(targetsByPort(endpoint, ports), ([portName, target]) => {
      const port = ports?.find((one) => one.name === portName)?.number ?? portName;
      return { target, namespace, hosts, port, labels };
    });
  });
}

export function* selectedIn(
  sets: Iterable<ReadonlyMap<string, Collection>>,
): Generator<void, SelectedLabels> {
  const selected = { bySubsets: new Set<string>(), byServices: new Set<string>() };
  for (const collections of sets) {
    for (const rule of collections.get("DestinationRule") ?? []) {
      for (const label of subsetLabelsOf(rule)) selected.bySubsets.add(label);
      yield;
    }
    for (const entry of collections.get(SERVICE_ENTRY) ?? []) {
      for (const label of selectorOf(entry)) selected.byServices.add(label);
      yield;
    }
  }
  return selected;
}

/** Roles of different epochs are never equal. */
export function* rolesOf(
  objects: Iterable<{ readonly uses: readonly Use[] }>,
  selected: SelectedLabels,
  epoch = "",
): Generator<void, Roles> {
  const byTarget = new Map<TunnelTarget, Set<string>>();
  for (const { uses } of objects) {
    for (const use of uses) {
      const clusters = byTarget.get(use.target) ?? new Set();
      for (const cluster of clustersOf(use, selected)) clusters.add(cluster);
      byTarget.set(use.target, clusters);
    }
    yield;
  }
  const roles = new Map<TunnelTarget, string>();
  for (const [target, clusters] of byTarget) {
    roles.set(target, contentHash([epoch, ...[...clusters].sort()]));
    yield;
  }
  return roles;
}

/** Returns equal texts for WorkloadEntries that the same services select. */
export function servicesOfWorkload({ namespace, labels }: Use, selected: SelectedLabels): string {
  const known = labels.filter((label) => selected.byServices.has(label));
  // Without a known selector, any label may be the one that counts.
  return `${namespace} ${known.length > 0 ? known : labels}`;
}

export function labelPairs(labels: StringMap): string[] {
  return Object.entries(labels).map(([key, value]) => `${key}=${value}`);
}

function clustersOf(use: Use, selected: SelectedLabels): string[] {
  const subsets = use.labels
    .filter((label) => selected.bySubsets.has(label) || label.startsWith(VERSION_PREFIX));
  const services = use.hosts?.map((host) => `${use.namespace} ${host}`) ??
    [servicesOfWorkload(use, selected)];
  return services.map((service) => `${service} ${use.port} ${subsets}`);
}

function labelsOf({ labels, locality }: WorkloadEntry, ofMetadata: StringMap): string[] {
  // A merge adds the source's label later, and it is the same for all targets of a site.
  const { [SOURCE_LABEL]: _, ...own } = { ...labels, ...ofMetadata };
  const places = locality === "" ? [] : locality.split("/", LOCALITY_LABELS.length);
  const ofLocality = places.map((place, index) => `${LOCALITY_LABELS[index]}=${place}`);
  return [...labelPairs(own), ...ofLocality].sort();
}

export const subsetLabelsOf = cachedByIdentity((rule: Resource): readonly string[] => {
  const spec: { subsets?: { labels: StringMap }[] } = decodeObject("DestinationRule", rule).spec;
  return (spec.subsets ?? []).flatMap(({ labels }) => labelPairs(labels));
});

export const selectorOf = cachedByIdentity(({ bytes }: Resource): readonly string[] =>
  labelPairs(Object.fromEntries(readEndpointSource(bytes).selector ?? []))
);
