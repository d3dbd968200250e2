/**
 * DNS endpoints in several localities can crash istiod (`core/safety/dns_placement.ts`). This
 * removes the unsafe localities from one owner's ServiceEntries before they are written to a
 * cluster. No I/O.
 */
import { cachedByIdentity } from "../../../base/util/cached_by_identity.ts";
import { Multimap } from "../../../base/util/indexes/multimap.ts";
import { type BlockedObject, keyOf } from "../../../base/model/blocks.ts";
import { namespaceOf, type Resource } from "../../../base/model/resource.ts";
import { editEntry } from "../../../core/snapshot/endpoints.ts";
import {
  groupEndpoints,
  mayPlaceEndpoints,
  withGrouping,
  withSiblings,
} from "../../../sources/grants/dns_groups.ts";
import { describeGrouping } from "../../../sources/grants/dns_notes.ts";
import type { SourceGrants } from "../../../sources/grants/rights.ts";
import { SERVICE_ENTRY } from "../../../core/snapshot/instances.ts";
import { decodeEntry } from "../../../base/wire/decode_entry.ts";
import { isResolvedByDns } from "../../../base/wire/entry_head.ts";
import type { WorkloadEntry } from "../../../base/wire/messages.ts";
import type { GrantsOf } from "./confinement.ts";
import {
  dnsEntriesFor,
  endpointsOf,
  expectsPriorities,
  isDnsEntry,
} from "../live/dns_endpoints.ts";
import { dnsEntriesKey, workloadsKey } from "../live/index_keys.ts";
import { type LiveObject, ownerLabel, summarizeDesired } from "../live/objects.ts";
import { mayBePlaced, type PlacementIndex } from "./placement_index.ts";
import type { PlanInput } from "../plan/plan.ts";
import type { DnsEndpoint } from "../../../core/safety/dns_placement.ts";

export interface GroupingOptions {
  readonly grantsOf: GrantsOf | undefined;
  /** Whether other owners can add endpoints to the owner's hosts. */
  readonly merges: boolean;
  /** Set if a single receiver has applied the grants to the endpoints, so that only rules count. */
  readonly isJudged: boolean;
  readonly index: PlacementIndex;
}

export interface GroupedEntries extends Pick<PlanInput, "desired" | "refused" | "dnsForms"> {
  /** The entries that are altered, or stay although they exceed the grants. */
  readonly notes: readonly BlockedObject[];
}

interface DnsEntry {
  readonly sent: Resource;
  /** `sent`, or for a tunnelled entry its form with `resolution: DNS`. */
  readonly resource: Resource;
  readonly hosts: readonly string[];
}

const UNRESTRICTED: SourceGrants = { namespaces: [] };

export function groupEntries(input: PlanInput, options: GroupingOptions): GroupedEntries {
  const { objects, clusterDomain } = input;
  const grantsOf = ({ sent }: DnsEntry): SourceGrants => grantsFor(sent, options);
  const entries = new DnsEntries(input, options);
  const served = new ServedEndpoints(input);
  const altered = new Map<DnsEntry, Resource>();
  const notes: BlockedObject[] = [];
  const undecided = new Set(entries.placed());
  for (const first of undecided) {
    const siblings = [...withSiblings(first, (host) => entries.withHost(host))];
    const hosts = [...new Set(siblings.flatMap((entry) => entry.hosts))];
    const isGranted = options.isJudged || mayPlaceEndpoints(grantsOf(first));
    const grouping = groupEndpoints({
      wanted: siblings.flatMap(({ resource }) => sentEndpoints(resource)),
      served: isGranted ? [] : served.of(hosts),
      hasPriorities: hosts.some((host) => expectsPriorities(objects, host, clusterDomain)),
      isOpen: options.merges,
      isGranted: () => isGranted,
    });
    for (const entry of siblings) {
      const { sent, resource } = entry;
      undecided.delete(entry);
      const endpoints = sentEndpoints(resource);
      const result = withGrouping(resource, endpoints, grouping);
      if (result !== resource) altered.set(entry, result);
      const isServedAsDns = sent === resource || dnsEntriesFor(objects, hosts[0]!).length > 0;
      if (!isServedAsDns) continue;
      notes.push(...describeGrouping(sent.name, endpoints, grouping, grantsOf(entry)));
    }
  }
  return { ...withAltered(input, altered), notes };
}

function grantsFor({ name }: Resource, { grantsOf }: GroupingOptions): SourceGrants {
  return grantsOf?.({ kind: SERVICE_ENTRY, name }) ?? UNRESTRICTED;
}

/** Finds each DNS entry's newest version, even a refused one, whose endpoints are still used. */
class DnsEntries {
  readonly #input: PlanInput;
  readonly #options: GroupingOptions;
  readonly #refused: readonly Resource[];
  readonly #refusedByHost = new Multimap<Resource>();
  readonly #known = new Map<Resource, DnsEntry>();
  /** The hosts of the owner's DNS entries that are no longer desired. */
  #oldHosts: ReadonlySet<string> | undefined;

  constructor(input: PlanInput, options: GroupingOptions) {
    this.#input = input;
    this.#options = options;
    this.#refused = [...input.refused?.values() ?? []]
      .filter(({ kind }) => kind === SERVICE_ENTRY)
      .map(({ resource }) => resource);
    for (const entry of this.#refused) {
      for (const host of summarizeDesired(entry).hosts) this.#refusedByHost.add(host, entry);
    }
  }

  placed(): DnsEntry[] {
    const desired = this.#options.index.placedEntries(this.#input.desired);
    return this.#among(desired, this.#refused.filter(mayBePlaced));
  }

  withHost(host: string): DnsEntry[] {
    const desired = this.#options.index.entriesFor(this.#input.desired, host);
    return this.#among(desired, this.#refusedByHost.get(host));
  }

  #among(desired: readonly Resource[], refused: Iterable<Resource>): DnsEntry[] {
    const isAccepted = ({ name }: Resource): boolean =>
      !this.#input.refused?.has(keyOf({ kind: SERVICE_ENTRY, name }));
    return [...desired.filter(isAccepted), ...refused].flatMap((sent) => this.#entryOf(sent) ?? []);
  }

  /** Returns the same object for each call with one resource. */
  #entryOf(sent: Resource): DnsEntry | undefined {
    const { merges } = this.#options;
    const hasDnsForm = merges && this.#input.resolvedAtSite?.has(sent.name);
    if (!hasDnsForm && !isDns(sent) && !this.#joinsOldHalf(sent)) return undefined;
    if (!merges && !grantsFor(sent, this.#options).confined) return undefined;
    if (!this.#known.has(sent)) {
      const resource = hasDnsForm && !isDns(sent) ? withDnsResolution(sent) : sent;
      this.#known.set(sent, { sent, resource, hosts: summarizeDesired(sent).hosts });
    }
    return this.#known.get(sent);
  }

  /** Whether an entry takes over the host of a removed DNS entry. istiod joins their endpoints. */
  #joinsOldHalf(sent: Resource): boolean {
    const { objects, owner, desired } = this.#input;
    const oldHosts = this.#oldHosts ??= new Set(
      objects.find(dnsEntriesKey(ownerLabel(owner))).values()
        .filter((live) => isDnsEntry(live) && !desired.get(SERVICE_ENTRY)?.get(live.name))
        .flatMap(({ hosts }) => hosts),
    );
    return summarizeDesired(sent).hosts.some((host) => oldHosts.has(host));
  }
}

function withAltered(
  { desired, refused }: PlanInput,
  altered: ReadonlyMap<DnsEntry, Resource>,
): Omit<GroupedEntries, "notes"> {
  if (altered.size === 0) return { desired, refused };
  const accepted: Resource[] = [];
  const refusals = new Map(refused);
  const dnsForms = new Map<string, Resource>();
  for (const [{ sent, resource: form }, resource] of altered) {
    const key = keyOf({ kind: SERVICE_ENTRY, name: sent.name });
    const refusal = refusals.get(key);
    if (form !== sent) dnsForms.set(sent.name, resource);
    else if (refusal === undefined) accepted.push(resource);
    else refusals.set(key, { ...refusal, resource });
  }
  const entries = desired.get(SERVICE_ENTRY)?.patch(accepted, []);
  return {
    desired: entries ? new Map(desired).set(SERVICE_ENTRY, entries) : desired,
    refused: refusals,
    dnsForms,
  };
}

/**
 * Finds the DNS endpoints that the cluster has for hosts, without other owners' WorkloadEntries.
 */
class ServedEndpoints {
  readonly #input: PlanInput;
  #ownWorkloads: Multimap<LiveObject> | undefined;

  constructor(input: PlanInput) {
    this.#input = input;
  }

  /** The result is empty if one of the hosts is new. */
  of(hosts: readonly string[]): DnsEndpoint[] {
    const entries = hosts.map((host) => dnsEntriesFor(this.#input.objects, host));
    if (entries.some(({ length }) => length === 0)) return [];
    const own = this.#ownWorkloads ??= this.#indexWorkloads();
    return [...new Set(entries.flat())].flatMap((one) => endpointsOf(one, (key) => own.get(key)));
  }

  #indexWorkloads(): Multimap<LiveObject> {
    const { objects, owner } = this.#input;
    const byKey = new Multimap<LiveObject>();
    for (const live of objects.ownedBy(ownerLabel(owner))) {
      if (live.selectedAs) byKey.add(workloadsKey(namespaceOf(live.name), live.selectedAs), live);
    }
    return byKey;
  }
}

const isDns = cachedByIdentity(({ bytes }: Resource): boolean => isResolvedByDns(bytes));

/** Returns a tunnelled entry with the resolution that it has in its site's file. */
export const withDnsResolution = cachedByIdentity((tunnelled: Resource): Resource => {
  return editEntry(tunnelled, decodeEntry(tunnelled)!, { resolution: "DNS" });
});

const sentEndpoints = cachedByIdentity((entry: Resource): readonly WorkloadEntry[] => {
  return decodeEntry(entry)?.entry.endpoints ?? [];
});
