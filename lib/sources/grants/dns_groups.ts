/**
 * DNS endpoints in several localities or networks can crash istiod
 * (`core/safety/dns_placement.ts`). This file decides which endpoints are served without their
 * locality and network (their placement). If a DestinationRule has `failoverPriority`, that is all
 * endpoints of the host. Otherwise it is the new endpoints of a confined source that lacks the
 * grant for placements.
 */
import { matchesAny } from "../../base/util/pattern.ts";
import type { Resource } from "../../base/model/resource.ts";
import { decodeEntry } from "../../base/wire/decode_entry.ts";
import type { WorkloadEntry } from "../../base/wire/messages.ts";
import { editEntry } from "../../core/snapshot/endpoints.ts";
import type { SourceGrants } from "./rights.ts";
import {
  type DnsEndpoint,
  isPlaced,
  isSplit,
  PLACEMENT_LABELS,
  placementOf,
} from "../../core/safety/dns_placement.ts";

/** The DNS endpoints that can end up in one Envoy cluster, from all entries and sources. */
export interface DnsCluster<Endpoint> {
  readonly wanted: readonly Endpoint[];
  readonly served: readonly DnsEndpoint[];
  /** Whether a known DestinationRule for one of its hosts has `failoverPriority`. */
  readonly hasPriorities: boolean;
  /** Set if other sources can add endpoints that `wanted` does not show. */
  readonly isOpen?: boolean;
  /** Whether the source of an endpoint passes {@link mayPlaceEndpoints}. */
  readonly isGranted: (endpoint: Endpoint) => boolean;
}

export interface Grouping<Endpoint> {
  /** The endpoints that are served without their placement. */
  readonly leftOut: ReadonlySet<Endpoint>;
  readonly cause: "priorities" | "grant";
  /** The endpoints that keep their placement only because it is served already. */
  readonly tolerated: ReadonlySet<Endpoint>;
}

/** The item of the grant `fields` that allows every placement. */
export const PLACEMENT_FIELD = "ServiceEntry.endpoints.locality";

export function mayPlaceEndpoints({ confined, fields = [] }: SourceGrants): boolean {
  return !confined || matchesAny(fields, PLACEMENT_FIELD);
}

export function groupEndpoints<Endpoint extends DnsEndpoint>(
  { wanted, served, hasPriorities, isOpen, isGranted }: DnsCluster<Endpoint>,
): Grouping<Endpoint> {
  const placed = wanted.filter(isPlaced);
  if (hasPriorities && (isOpen || isSplit(wanted))) {
    return { leftOut: new Set(placed), cause: "priorities", tolerated: new Set() };
  }
  const ungranted = new Set(placed.filter((one) => !isGranted(one)));
  const servedKeys = new Set(served.map(keyOf));
  const { staying = [], added = [] } = Object.groupBy(
    wanted,
    (one) => servedKeys.has(keyOf(one)) ? "staying" : "added",
  );
  const leftOut = new Set<Endpoint>();
  const isAddedToServedGroup = staying.length > 0 && !isSplit(wanted);
  if (!isAddedToServedGroup && !added.every(isGranted)) {
    // Beside served endpoints in one locality, a new one without a locality would be a second group.
    const affected = isSplit(staying) ? added : wanted;
    for (const one of affected) if (ungranted.has(one)) leftOut.add(one);
  }
  return { leftOut, cause: "grant", tolerated: ungranted.difference(leftOut) };
}

/** The last result for each entry. Other caches rely on its identity. */
const grouped = new WeakMap<Resource, { readonly input: string; readonly resource: Resource }>();

/** Returns an entry as it is served. `sent` are its endpoints, as the grouping knows them. */
export function withGrouping(
  entry: Resource,
  sent: readonly WorkloadEntry[],
  { leftOut }: Grouping<WorkloadEntry>,
): Resource {
  if (!sent.some((one) => leftOut.has(one))) return entry;
  const input = sent.map((one) => Number(leftOut.has(one))).join("");
  const known = grouped.get(entry);
  if (known?.input === input) return known.resource;
  const endpoints = sent.map((one) => leftOut.has(one) ? withoutPlacement(one) : one);
  // The name of a refused object may not survive encoding.
  const resource = { ...editEntry(entry, decodeEntry(entry)!, { endpoints }), name: entry.name };
  grouped.set(entry, { input, resource });
  return resource;
}

function withoutPlacement(endpoint: WorkloadEntry): WorkloadEntry {
  const labels = Object.entries(endpoint.labels)
    .filter(([key]) => !PLACEMENT_LABELS.includes(key));
  return { ...endpoint, locality: "", network: "", labels: Object.fromEntries(labels) };
}

/**
 * Returns an entry and all that are connected to it by common hosts. istiod joins the endpoints of
 * the entries that have one host.
 */
export function withSiblings<Entry extends { readonly hosts: readonly string[] }>(
  first: Entry,
  entriesOf: (host: string) => Iterable<Entry>,
): Set<Entry> {
  const entries = new Set([first]);
  const hosts = new Set(first.hosts);
  for (const host of hosts) {
    for (const entry of entriesOf(host)) {
      if (entries.has(entry)) continue;
      entries.add(entry);
      for (const further of entry.hosts) hosts.add(further);
    }
  }
  return entries;
}

function keyOf(endpoint: DnsEndpoint): string {
  return JSON.stringify([endpoint.address, placementOf(endpoint)]);
}
