/** Chooses which ServiceEntries with the same hosts are merged into their leader. */
import type { Resource } from "../../model/resource.ts";
import type { MergeMode } from "../../model/settings.ts";
import type { HostClaim } from "./host_claim.ts";
import type { NamespaceLimits } from "./namespace_limits.ts";
import { findIncompatibility, mergeEndpoints, portsKey } from "./merge_endpoints.ts";
import { compareOffers, type MergeBlocker } from "./offer.ts";

/** Limits on what can be merged into one entry. */
export interface MergeBounds {
  /** Maximum number of entries, excluding the leader. */
  readonly entries: number;
  /** Maximum total size of those entries, in bytes. */
  readonly bytes: number;
}

/**
 * The default limits. They bound the cost of a change, which rebuilds the entry from all its
 * members.
 */
export const MERGE_BOUNDS: MergeBounds = { entries: 1000, bytes: 1_048_576 };

/** A leader and the entries whose endpoints are merged into it. */
export class MergeGroup {
  readonly leader: HostClaim;
  /** The entries that were assigned to the leader, merged or not. */
  readonly followers: ReadonlySet<HostClaim>;
  /** Sorted by source order, then by name. */
  readonly merged: ReadonlySet<HostClaim>;
  /** The resource to serve. This is the leader's own resource if nothing is merged. */
  readonly resource: Resource;

  /** `before` is the previous group. Its resource is reused if the members are unchanged. */
  constructor(
    leader: HostClaim,
    others: Iterable<HostClaim>,
    limits: NamespaceLimits,
    bounds: MergeBounds,
    before?: MergeGroup,
  ) {
    this.leader = leader;
    this.followers = new Set(others);
    this.merged = chooseMembers(leader, this.followers, limits, bounds);
    const isSame = before?.leader === leader && sameMembers(before.merged, this.merged);
    this.resource = isSame
      ? before.resource
      : this.merged.size === 0
      ? leader.resource
      : mergeEndpoints(leader, [...this.merged]);
  }
}

/**
 * Assigns followers to leaders with the same hosts, which one source may have for different ports.
 * A follower gets the first leader by name that has its ports, or else the first of all.
 */
export function assignFollowers(
  leaders: readonly HostClaim[],
  followers: readonly HostClaim[],
): ReadonlyMap<HostClaim, readonly HostClaim[]> {
  if (leaders.length === 0 || followers.length === 0) return new Map();
  const sorted = leaders.toSorted(compareOffers);
  const byPorts = Map.groupBy(sorted, ({ resource }) => portsKey(resource));
  return Map.groupBy(followers, ({ resource }) => (byPorts.get(portsKey(resource)) ?? sorted)[0]!);
}

function chooseMembers(
  leader: HostClaim,
  others: Iterable<HostClaim>,
  limits: NamespaceLimits,
  bounds: MergeBounds,
): ReadonlySet<HostClaim> {
  const chosen = new Set<HostClaim>();
  let bytes = 0;
  const mergeable = [...others].filter((other) =>
    findMergeBlocker(leader, other, limits) === undefined
  );
  for (const other of mergeable.sort(compareOffers)) {
    if (chosen.size === bounds.entries) break;
    const size = other.resource.bytes.length;
    if (bytes + size > bounds.bytes) continue;
    bytes += size;
    chosen.add(other);
  }
  return chosen;
}

/** Returns why an entry was not merged into a leader with the same hosts, with merging enabled. */
export function explainNotMerged(
  leader: HostClaim,
  other: HostClaim,
  limits: NamespaceLimits,
  bounds: MergeBounds,
): MergeBlocker {
  return findMergeBlocker(leader, other, limits) ?? {
    kind: "full",
    text: `that entry has reached the merge limit (${bounds.entries} entries, ` +
      `${Math.round(bounds.bytes / 1024)} KiB)`,
  };
}

/**
 * Returns the reason why an entry is not merged into a leader outside a merge group. Returns
 * undefined if merging is disabled and no namespace limit applies.
 */
export function explainNoGroup(
  leader: HostClaim,
  other: HostClaim,
  limits: NamespaceLimits,
  mode: MergeMode,
): MergeBlocker | undefined {
  return findNamespaceBlocker(leader, other, limits) ??
    (mode === "refuse" ? undefined : { kind: "differs", text: "their hosts are not identical" });
}

/** Returns the reason why two entries can never be merged, or undefined if they can. */
export function findMergeBlocker(
  leader: HostClaim,
  other: HostClaim,
  limits: NamespaceLimits,
): MergeBlocker | undefined {
  const limited = findNamespaceBlocker(leader, other, limits);
  if (limited !== undefined) return limited;
  const text = findIncompatibility(leader.resource, other.resource);
  return text === undefined ? undefined : { kind: "differs", text };
}

function findNamespaceBlocker(
  leader: HostClaim,
  other: HostClaim,
  limits: NamespaceLimits,
): MergeBlocker | undefined {
  if (limits.mayWrite(other.source.name, leader.namespace)) return undefined;
  return { kind: "limited", text: `may not write to namespace ${leader.namespace}` };
}

function sameMembers(a: ReadonlySet<HostClaim>, b: ReadonlySet<HostClaim>): boolean {
  if (a.size !== b.size) return false;
  const others = b.values();
  for (const one of a) if (one !== others.next().value) return false;
  return true;
}
