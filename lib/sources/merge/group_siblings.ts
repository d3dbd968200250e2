/**
 * istiod joins the DNS endpoints of all ServiceEntries with one host, and may crash if their
 * localities differ (`core/safety/dns_placement.ts`). This file takes entries that have hosts in
 * common (siblings), and returns each entry without the unsafe localities, together with notes that
 * tell its sources what was left out.
 */
import { SOURCE_LABEL, sourceLabel } from "../../core/convert/source_label.ts";
import type { BlockedObject } from "../../base/model/blocks.ts";
import type { Resource } from "../../base/model/resource.ts";
import { hostsOfEntry } from "../../core/snapshot/entry_hosts.ts";
import { groupEndpoints, mayPlaceEndpoints, withGrouping } from "../grants/dns_groups.ts";
import { describeGrouping } from "../grants/dns_notes.ts";
import type { SourceGrants } from "../grants/rights.ts";
import { decodeEntry } from "../../base/wire/decode_entry.ts";
import { isResolvedByDns } from "../../base/wire/entry_head.ts";
import type { WorkloadEntry } from "../../base/wire/messages.ts";
import { isPlaced } from "../../core/safety/dns_placement.ts";

export interface DnsEntry {
  readonly resource: Resource;
  readonly hosts: readonly string[];
  /** Each source's own name for the entry. The owner comes first. */
  readonly names: ReadonlyMap<string, string>;
}

export interface GroupedEntry {
  /** The entry's own resource, unless something is left out. */
  readonly served: Resource;
  /** By source. */
  readonly notes: ReadonlyMap<string, readonly BlockedObject[]>;
}

export interface SiblingsContext {
  readonly grantsOf: (source: string) => SourceGrants;
  readonly hasPriorities: (host: string) => boolean;
  /** Returns the versions of the entries that have been served so far. */
  readonly servedBefore: () => readonly Resource[];
}

/**
 * Returns each entry as it is served. The result is empty if no endpoint has a locality or network,
 * or if all entries come from one source that is not confined.
 */
export function groupSiblings(
  siblings: readonly DnsEntry[],
  { grantsOf, hasPriorities, servedBefore }: SiblingsContext,
): Map<DnsEntry, GroupedEntry> {
  const results = new Map<DnsEntry, GroupedEntry>();
  const sources = [...new Set(siblings.flatMap(({ names }) => [...names.keys()]))];
  if (sources.length === 1 && !grantsOf(sources[0]!).confined) return results;
  const sent = new Map(siblings.map((entry) => [entry, endpointsOf(entry.resource)]));
  const wanted = [...sent.values()].flat();
  if (!wanted.some(isPlaced)) return results;

  const parts = [...sent].flatMap(([entry, all]) => splitBySource(entry, all));
  const grantedParts = parts.filter(({ source }) => mayPlaceEndpoints(grantsOf(source)));
  const granted = new Set(grantedParts.flatMap(({ endpoints }) => endpoints));
  const hosts = new Set(siblings.flatMap((entry) => entry.hosts));
  const served = servedBefore().filter(({ bytes }) => isResolvedByDns(bytes));
  const gainsHost = !hosts.isSubsetOf(new Set(served.flatMap(hostsOfEntry)));
  const grouping = groupEndpoints({
    wanted,
    served: gainsHost ? [] : served.flatMap(endpointsOf),
    hasPriorities: hosts.values().some(hasPriorities),
    isGranted: (endpoint) => granted.has(endpoint),
  });

  for (const [entry, ownParts] of Map.groupBy(parts, ({ entry }) => entry)) {
    const notes = new Map<string, BlockedObject[]>();
    for (const { source, endpoints } of ownParts) {
      const name = entry.names.get(source)!;
      const own = describeGrouping(name, endpoints, grouping, grantsOf(source));
      if (own.length > 0) notes.set(source, own);
    }
    results.set(entry, { served: withGrouping(entry.resource, sent.get(entry)!, grouping), notes });
  }
  return results;
}

interface Part {
  readonly entry: DnsEntry;
  readonly source: string;
  readonly endpoints: readonly WorkloadEntry[];
}

/** Groups endpoints by their source label, which the merge overwrites if a source is confined. */
function splitBySource(entry: DnsEntry, all: readonly WorkloadEntry[]): Part[] {
  const [owner] = entry.names.keys();
  const byLabel = new Map(entry.names.keys().map((source) => [sourceLabel(source), source]));
  const sourceOf = ({ labels }: WorkloadEntry): string =>
    byLabel.get(labels[SOURCE_LABEL] ?? "") ?? owner!;
  return [...Map.groupBy(all, sourceOf)].map(([source, endpoints]) => ({
    entry,
    source,
    endpoints,
  }));
}

function endpointsOf(entry: Resource): readonly WorkloadEntry[] {
  return decodeEntry(entry)?.entry.endpoints ?? [];
}
