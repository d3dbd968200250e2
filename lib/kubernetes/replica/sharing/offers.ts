/**
 * To decide who owns and serves a shared host, a replica needs every site's version of the
 * ServiceEntry (its "offer"), but it cannot see what other sites have sent. This reconstructs their
 * offers from their WorkloadEntries and Leases in the cluster.
 */
import { workloadsFor } from "../../sink/workloads/selection.ts";
import { type Definition, portNumbersOf } from "../../../sources/hosts/definition.ts";
import type {
  EndpointCondition,
  HostPolicy,
  HostState,
  Offer,
  SiteName,
} from "../../../sources/hosts/offer.ts";
import { namespaceOf } from "../../../base/model/resource.ts";
import { isWithdrawn } from "../../sink/live/index_keys.ts";
import type { ObjectIndex } from "../../sink/live/object_index.ts";
import { type LiveObject, ownerNameOf, parentOf } from "../../sink/live/objects.ts";
import {
  definitionMark,
  emptyMark,
  leaveMark,
  moveMark,
  type Offers,
  tlsMark,
} from "../lease_offers.ts";
import { liveDefinitionOf } from "./definition.ts";
import { entriesOf, isReachable, workloadsOf } from "./members.ts";

export interface ClusterOffer extends Offer {
  /** The shared entry that the site owns or serves. Absent for what a site has sent. */
  readonly live?: LiveObject;
}

/** The facts that a site's Lease holds. */
export interface SiteFacts {
  readonly isConnected: boolean;
  /** In milliseconds since the epoch. */
  readonly firstSeen: number;
  /** Hashes of what the site has or wants. Undefined if an earlier release wrote the Lease. */
  readonly offers?: Offers | undefined;
}

/** Returns undefined if the site has no Lease that can be read. */
export type FactsOfSite = (site: SiteName) => SiteFacts | undefined;

/** A shared entry with the offers that its objects stand for. */
export interface EntryOffers {
  readonly state: HostState;
  readonly owner: ClusterOffer;
  readonly others: readonly ClusterOffer[];
}

/** The policy of replicas, for sites that are in an entry already. */
export const REPLICA_POLICY: HostPolicy<ClusterOffer> = {
  merges: true,
  mergesSameName: true,
  withdrawnSitesVote: false,
  mayWrite: () => true,
  isIsolated: () => true,
};

/** Reads only an entry's owner. Members cannot change the verdict on a site that owns nothing. */
export function readOwner(entry: LiveObject): EntryOffers {
  const site = ownerNameOf(entry)!;
  const definition = liveDefinitionOf(entry);
  return {
    state: { owner: site, entry: entry.name, definition, members: new Set() },
    owner: {
      site,
      entry: entry.name,
      live: entry,
      seniority: createdAt(entry),
      wanted: [definition],
      endpoints: "healthy",
      presence: "connected",
    },
    others: [],
  };
}

/**
 * Reads all sites of an entry. A site shows that it wants other hosts, ports, resolution or
 * location (another definition) by WorkloadEntries that nothing selects yet, or by its Lease if it
 * has no endpoints. Only the `proposed` definitions are looked for.
 */
export function readSites(
  objects: ObjectIndex,
  entry: LiveObject,
  siteFacts: FactsOfSite,
  proposed: readonly Definition[] = [],
): EntryOffers {
  const { state, owner } = readOwner(entry);
  const namespace = namespaceOf(entry.name);
  const serving = groupBySite(workloadsOf(objects, entry));
  const proposals = proposed.filter(({ id }) => id !== state.definition.id).map((definition) => {
    return { definition, bySite: groupBySite(workloadsFor(objects, namespace, definition.id)) };
  });
  const isChange = proposals.length === proposed.length;
  const tlsMarks = portNumbersOf(state.definition)
    .flatMap((port) => entry.hosts.map((host) => tlsMark(host, port)));
  const offerOf = (site: SiteName, workloads: readonly LiveObject[]): ClusterOffer => {
    const facts = siteFacts(site);
    const isDisconnected = facts?.isConnected === false;
    // The site's file may have changed again since it wrote these WorkloadEntries.
    const hasLostVote = ({ id }: Definition): boolean =>
      isChange && serving.has(site) && (isDisconnected || !confirms(facts, definitionMark(id)));
    const votesWithoutEndpoints = ({ id }: Definition): boolean =>
      isChange && facts?.offers?.marks.has(emptyMark(id)) === true;
    const wanted = proposals
      .filter(({ bySite, definition }) => bySite.has(site) || votesWithoutEndpoints(definition))
      .map(({ definition }) => definition)
      .filter((definition) => !hasLostVote(definition));
    if (serving.has(site) || site === owner.site) wanted.push(state.definition);
    const parent = workloads[0] && parentOf(workloads[0]);
    // Only its own replica can move a site's endpoints to another namespace.
    const wouldLoseTraffic = workloads.some(isReachable);
    const mayMove = parent !== undefined && namespaceOf(parent) !== namespace &&
      (isDisconnected ? !wouldLoseTraffic : confirms(facts, moveMark(parent)));
    const target = mayMove ? namespaceOf(parent) : undefined;
    const needsNameElsewhere = !isDisconnected && facts?.offers !== undefined &&
      confirms(facts, leaveMark(entry.name));
    return {
      ...owner,
      ...describeSite(workloads, facts),
      site,
      namespace: target,
      wanted,
      needsNameElsewhere,
      hasTls: tlsMarks.some((mark) => facts?.offers?.marks.has(mark)),
      edits: needsNameElsewhere ? entry.name : undefined,
    };
  };
  const members = [...serving].filter(([site]) => site !== owner.site);
  // Sites that wait to join only help to choose between the STATIC and the DNS form of an
  // unchanged entry. They must not compete for the entry.
  const waiting = (isChange ? [] : proposals).flatMap(({ bySite }) => [...bySite])
    .filter(([site]) => site !== owner.site && !serving.has(site))
    .filter(([, [first]]) => !first!.tunnel || serving.size === 0)
    // Those that another entry selects are served already.
    .filter(([, [first]]) => entriesOf(objects, first!).length === 0);
  return {
    state: { ...state, members: new Set(members.map(([site]) => site)) },
    owner: offerOf(owner.site, serving.get(owner.site) ?? []),
    others: Array.from(new Map([...members, ...waiting]), ([site, all]) => offerOf(site, all)),
  };
}

/**
 * Whether a site's Lease has this hash from its current connection. True for a Lease of an earlier
 * release, which records none.
 */
function confirms(facts: SiteFacts | undefined, vote: string): boolean {
  const offers = facts?.offers;
  return offers === undefined || (offers.isCurrent && offers.marks.has(vote));
}

export function groupBySite(workloads: Iterable<LiveObject>): Map<SiteName, LiveObject[]> {
  return Map.groupBy(workloads, (one) => ownerNameOf(one)!);
}

/** Returns a site's seniority and state: from its Lease, or else from its WorkloadEntries. */
function describeSite(
  workloads: readonly LiveObject[],
  facts: SiteFacts | undefined,
): Pick<Offer, "seniority" | "endpoints" | "presence"> {
  const endpoints = healthOf(workloads);
  const seniority = facts?.firstSeen ??
    workloads.reduce((oldest, one) => Math.min(oldest, createdAt(one)), Infinity);
  if (facts?.isConnected) return { seniority, endpoints, presence: "connected" };
  return {
    seniority,
    endpoints,
    presence: workloads.some(isWithdrawn) ? "absent" : "disconnected",
  };
}

function healthOf(workloads: readonly LiveObject[]): EndpointCondition {
  if (workloads.length === 0) return "none";
  const reachable = workloads.filter(isReachable);
  if (reachable.length === 0) return "unreachable";
  return reachable.every(({ isUnhealthy }) => isUnhealthy) ? "failing" : "healthy";
}

function createdAt({ createdAt }: LiveObject): number {
  return Date.parse(createdAt) || 0;
}
