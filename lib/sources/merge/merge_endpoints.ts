/** Builds a shared host's ServiceEntry, by adding the members' endpoints to the owner's entry. */
import type { Resource } from "../../base/model/resource.ts";
import type { ServiceEntryPort, WorkloadEntry } from "../../base/wire/messages.ts";
import { type DecodedEntry, decodeEntry } from "../../base/wire/decode_entry.ts";
import type { MergeClaim, MergeSource } from "./claim.ts";
import { SOURCE_LABEL, sourceLabel } from "../../core/convert/source_label.ts";
import { editEntry } from "../../core/snapshot/endpoints.ts";
import {
  OUT_OF_SERVICE_ANNOTATION,
  SHARED_ADDRESS_ANNOTATION,
} from "../../base/model/registry_annotation.ts";
import { canSelectWorkloads, hasSharedAddress } from "../../base/model/shared_address.ts";
import { scaleWeights } from "../../base/model/shared_hosts.ts";
import { MAX_WEIGHT_SUM } from "../../core/convert/envoy_limits/values.ts";
import { canonicalJson } from "../../base/util/canonical_json.ts";

/** The endpoints of each source, the owner's first. They refer to the owner's ports. */
export type EndpointsBySource = ReadonlyMap<MergeSource, readonly WorkloadEntry[]>;

/** Groups the endpoints of entries by source. The entries must pass `canMerge`. */
export function collectEndpoints(
  first: MergeClaim,
  others: readonly MergeClaim[],
): EndpointsBySource {
  const { ports, endpoints } = decode(first).entry;
  const bySource = new Map([[first.source, [...endpoints]]]);
  for (const other of others) {
    const { entry } = decode(other);
    const moved = entry.endpoints.map((one) => withTargets(one, entry.ports, ports));
    bySource.set(other.source, [...bySource.get(other.source) ?? [], ...moved]);
  }
  return bySource;
}

/**
 * Returns the first entry with the endpoints of all sources, each with a {@link SOURCE_LABEL}.
 * `isIsolated` keeps each source from affecting the endpoints and the share of the others.
 */
export function mergeEndpoints(
  first: MergeClaim,
  bySource: EndpointsBySource,
  { resolution, isIsolated }: { readonly resolution: string; readonly isIsolated: boolean },
): Resource {
  const own = decode(first);
  // Without endpoints, a DNS entry would lead to the host's own name.
  const base = resolution === "DNS" && bySource.values().some((all) => all.length > 0)
    ? { ...own, entry: { ...own.entry, resolution } as const }
    : own;
  if (!isIsolated) {
    const endpoints = withinWeightSum(asSent(bySource, base.entry.ports));
    return editEntry(first.resource, base, { endpoints });
  }
  const endpoints = isolated(first.source, bySource);
  const annotations = { ...base.annotations };
  if (endpoints.length > 0) delete annotations[OUT_OF_SERVICE_ANNOTATION];
  if (canSelectWorkloads(base.entry.resolution) && hasSharedAddress(endpoints)) {
    annotations[SHARED_ADDRESS_ANNOTATION] = "true";
  }
  return editEntry(first.resource, { ...base, annotations }, { endpoints });
}

/**
 * Keeps the weights, and any source label from a receiver further down. Of several endpoints with
 * the same network, address and ports, only the first stays.
 */
function asSent(bySource: EndpointsBySource, ports: readonly ServiceEntryPort[]): WorkloadEntry[] {
  const byPlace = new Map<string, WorkloadEntry>();
  for (const [source, endpoints] of bySource) {
    const label = sourceLabel(source.name);
    for (const one of endpoints) {
      const place = placeOf(one, ports);
      if (!byPlace.has(place)) {
        byPlace.set(place, withSource(one, one.labels[SOURCE_LABEL] ?? label));
      }
    }
  }
  return [...byPlace.values()];
}

/** Divides all weights by one factor if Envoy would reject their sum, so that the shares stay. */
function withinWeightSum(endpoints: readonly WorkloadEntry[]): readonly WorkloadEntry[] {
  const sum = endpoints.reduce((total, { weight }) => total + (weight || 1), 0);
  if (sum <= MAX_WEIGHT_SUM) return endpoints;
  // Each weight may be rounded up to 1.
  const divisor = Math.ceil(sum / (MAX_WEIGHT_SUM - endpoints.length));
  return endpoints.map((one) => ({ ...one, weight: Math.floor(one.weight / divisor) || 1 }));
}

/** Joins the endpoints of all sources. Only exact copies go, so no source displaces another's. */
function isolated(owner: MergeSource, bySource: EndpointsBySource): WorkloadEntry[] {
  const labels = new Map(bySource.keys().map((source) => [source, sourceLabel(source.name)]));
  const otherLabels = new Set(labels.values());
  otherLabels.delete(labels.get(owner)!);
  // An entry that was restored from a snapshot already has the endpoints of the others.
  const isOwners = (one: WorkloadEntry) => !otherLabels.has(one.labels[SOURCE_LABEL] ?? "");
  const hasWeights = bySource.values().some((all) => all.some(({ weight }) => weight > 0));
  const distinct = new Map<string, WorkloadEntry>();
  for (const [source, sent] of bySource) {
    const endpoints = source === owner ? sent.filter(isOwners) : sent;
    const weights = hasWeights ? scaleWeights(endpoints.map(({ weight }) => weight)) : [];
    for (const [index, endpoint] of endpoints.entries()) {
      const scaled = { ...endpoint, weight: weights[index] ?? 0 };
      const key = canonicalJson(withSource(scaled, ""));
      if (!distinct.has(key)) distinct.set(key, withSource(scaled, labels.get(source)!));
    }
  }
  return [...distinct.values()];
}

/** Returns a string that is equal for endpoints at which clients reach the same sockets. */
export function placeOf(endpoint: WorkloadEntry, ports: readonly ServiceEntryPort[]): string {
  const targets = ports.map((port) => endpoint.ports[port.name] ?? targetOf(port));
  return JSON.stringify([endpoint.network, endpoint.address, targets]);
}

function decode({ resource }: MergeClaim): DecodedEntry {
  const decoded = decodeEntry(resource);
  if (decoded === undefined) throw new TypeError(`cannot merge ${resource.name}: decoding failed`);
  return decoded;
}

/** Adds port overrides to an endpoint if its entry's target ports differ from the first entry's. */
function withTargets(
  endpoint: WorkloadEntry,
  original: readonly ServiceEntryPort[],
  first: readonly ServiceEntryPort[],
): WorkloadEntry {
  // A Unix domain socket has no ports.
  if (endpoint.address.startsWith("unix://")) return endpoint;
  const others = new Map(first.map((port) => [port.name, targetOf(port)]));
  const moved = original.filter((port) =>
    endpoint.ports[port.name] === undefined && others.get(port.name) !== targetOf(port)
  );
  if (moved.length === 0) return endpoint;
  const ports = Object.fromEntries(moved.map((port) => [port.name, targetOf(port)]));
  return { ...endpoint, ports: { ...ports, ...endpoint.ports } };
}

function targetOf({ number, targetPort }: ServiceEntryPort): number {
  return targetPort || number;
}

function withSource(endpoint: WorkloadEntry, label: string): WorkloadEntry {
  return { ...endpoint, labels: { ...endpoint.labels, [SOURCE_LABEL]: label } };
}
