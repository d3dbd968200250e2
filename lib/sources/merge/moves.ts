/**
 * A source may move its ServiceEntry to another source's host, while that other source waits for a
 * name that the entry's old version still has. Each would block the other for ever. This file finds
 * the old version that must be removed to end the deadlock. The rule itself is in
 * `sources/hosts/mutual_wait.ts`.
 */
import { mustYield } from "../hosts/mutual_wait.ts";
import type { Presence, SiteName } from "../hosts/offer.ts";
import { hostsOfRuleSpec } from "../../base/model/full_host.ts";
import { RULE_KINDS } from "../../base/model/shared_hosts.ts";
import { hostsOfEntry } from "../../core/snapshot/entry_hosts.ts";
import { SERVICE_ENTRY } from "../../core/snapshot/instances.ts";
import { trafficObjectOf } from "../../core/safety/resolve/host_changes.ts";
import type { Resource } from "../../base/model/resource.ts";
import { hasSameContent, type MergeClaim, type PendingEntries } from "./claim.ts";
import { canMerge, type EntryClaim } from "./entry_claim.ts";
import type { HostTable } from "./host_table.ts";
import type { KindUnion } from "./kind_union.ts";

export interface UnionState {
  readonly hosts: HostTable;
  readonly kinds: ReadonlyMap<string, KindUnion>;
  readonly mergesSameName: boolean;
  readonly presenceOf: (site: SiteName) => Presence;
}

/** Returns the claim's previous version, if that must go. */
export function findYieldingEntry(
  claim: MergeClaim,
  state: UnionState,
  pending: PendingEntries,
): EntryClaim | undefined {
  const { source, resource } = claim;
  const { hosts, kinds, mergesSameName, presenceOf } = state;
  const { blocked } = pending;
  const to = hostsOfEntry(resource);
  // A member's entry without endpoints serves nothing, and can get no endpoints for the hosts that
  // it has left. Replicas do not keep such an entry either.
  const empty = mergesSameName ? hosts.emptyMember(source, resource.name) : undefined;
  if (empty?.hosts.every((host) => !to.includes(host))) return empty;
  const named = hosts.servedAs(resource.name);
  const kept = named?.source === source ? named : findOldHalf(claim, state, pending);
  if (kept === undefined) return undefined;

  const agrees = (entry: Resource): boolean =>
    hasSameContent(resource, entry) ||
    (mergesSameName && canMerge(resource, entry));
  const isKept = (kind: string, object: MergeClaim): boolean => {
    if (kind === SERVICE_ENTRY) return object.resource.name === kept.resource.name;
    const hosts = hostsOfRuleSpec(trafficObjectOf(kind, object.resource).spec);
    return object.source === source && hosts.some((one) => kept.hosts.includes(one));
  };
  const unservedOf = (site: SiteName): Resource[] => [
    ...blocked?.(site).values() ?? [],
    ...Array.from(kinds.get(SERVICE_ENTRY)!.lost.of(site), ({ claim }) => claim.resource),
  ];
  const hasSentIt = (site: SiteName): boolean =>
    presenceOf(site) === "connected" && unservedOf(site).some(agrees);
  const isAwaitedBy = (site: SiteName): boolean =>
    hasSentIt(site) &&
    [SERVICE_ENTRY, ...RULE_KINDS].some((kind) =>
      kinds.get(kind)!.lost.of(site).values().some(({ rival }) => isKept(kind, rival))
    );
  const yields = mustYield({
    site: source.name,
    from: kept.hosts,
    to,
    servingSites: () => hosts.shared.get(kept.resource.name)?.sitesWithEndpoints ?? [],
    isFollowedBy: hasSentIt,
    ownersOf: (host) => hosts.ownersOf(host),
    isAwaitedBy,
  });
  return yields ? kept : undefined;
}

/**
 * Finds the old version of an entry that gets a new name and new hosts at once. Only the traffic
 * rules connect the two versions, so the search starts from the rules whose names the owners of the
 * new hosts wait for.
 */
function findOldHalf(
  { source, resource }: MergeClaim,
  { hosts, kinds }: UnionState,
  { isRemoved }: PendingEntries,
): EntryClaim | undefined {
  const owners = new Set(hostsOfEntry(resource).flatMap((host) => hosts.ownersOf(host)));
  const awaitedHosts = (kind: string): string[] =>
    [...owners].flatMap((site) => [...kinds.get(kind)!.lost.of(site)])
      .filter(({ rival }) => rival.source === source)
      .flatMap(({ rival }) => hostsOfRuleSpec(trafficObjectOf(kind, rival.resource).spec));
  return RULE_KINDS.flatMap(awaitedHosts)
    .flatMap((host) => [...hosts.servedFor(host)])
    .find((entry) => entry.source === source && isRemoved?.(entry.resource.name));
}
