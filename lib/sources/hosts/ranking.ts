/**
 * Several sites may want the same host. This file orders the sites' ServiceEntries (their offers)
 * by their right to own the host: by role, such as present owner or newcomer, then by being
 * connected and healthy, then by seniority.
 */
import { Multimap } from "../../base/util/indexes/multimap.ts";
import { namespaceOf } from "../../base/model/resource.ts";
import { findHeirs } from "./heirs.ts";
import {
  accepts,
  compareSeniority,
  type EndpointCondition,
  type HostPolicy,
  hostsOf,
  type HostState,
  type Offer,
  type Presence,
  type SiteName,
} from "./offer.ts";

/**
 * How a site relates to the hosts that it competes for, strongest first. A `partOwner` owns some of
 * its offer's hosts or its name, but also wants one that another site owns. It ranks below the
 * members, so that its present host passes to them. For heirs, see {@link findHeirs}.
 */
const ROLES = ["local", "heir", "owner", "member", "partOwner", "newcomer"] as const;

export type SiteRole = typeof ROLES[number];

/** Among members and newcomers, the owner is a site that can serve and keep its rules current. */
const PRESENCES: readonly Presence[] = ["connected", "leaving", "disconnected", "absent"];
const HEALTH: readonly EndpointCondition[] = ["healthy", "failing", "unreachable", "none"];

/** An offer with the definitions that count in this decision. `offer` is the caller's original. */
export interface Candidate<O extends Offer> extends Offer {
  readonly offer: O;
}

export interface Ranked<O extends Offer> extends Candidate<O> {
  readonly role: SiteRole;
  /** See {@link findOverreaching}. */
  readonly overreaches: boolean;
  /** Whether the site is a member without endpoints, which ranks as the last of the newcomers. */
  readonly isIdle: boolean;
}

type MayWrite = HostPolicy["mayWrite"];

/** Returns the offers in the order of their right to a host, the strongest first. */
export function rankOffers<O extends Offer>(
  current: readonly HostState[],
  candidates: readonly Candidate<O>[],
  policy: Pick<HostPolicy, "mayWrite" | "isIsolated" | "merges" | "mergesSameName">,
): Ranked<O>[] {
  const { mayWrite, merges } = policy;
  const heirs = findHeirs(current, candidates, policy);
  const claims = new Claims(current, candidates);
  const displaces = (one: Offer): boolean =>
    !claims.lacksName(one) && !(merges && claims.addsNothing(one));
  const overreaching = findOverreaching(candidates, displaces, mayWrite);
  const ranked = candidates.map((one): Ranked<O> => {
    const role = claims.roleOf(one, heirs.has(one));
    // A replica cannot see such a member. Where equal names conflict, it must keep its name.
    const isIdle = role === "member" && one.endpoints === "none" && policy.mergesSameName;
    return { ...one, role: isIdle ? "newcomer" : role, isIdle, overreaches: overreaching.has(one) };
  });
  return ranked.sort((a, b) => compareReach(a, b) || compareRank(a, b));
}

/** Orders offers that have won as the next decision will, when they all have the role of owner. */
export function compareOwners<O extends Offer>(a: Ranked<O>, b: Ranked<O>): number {
  return compareReach(a, b) || compareSeniority(a, b);
}

function compareReach<O extends Offer>(a: Ranked<O>, b: Ranked<O>): number {
  return Number(a.overreaches) - Number(b.overreaches);
}

function compareRank<O extends Offer>(a: Ranked<O>, b: Ranked<O>): number {
  if (a.role !== b.role) return ROLES.indexOf(a.role) - ROLES.indexOf(b.role);
  const isSuccession = a.role === "heir" || a.role === "member" || a.role === "newcomer";
  return (isSuccession ? compareLiveness(a, b) : 0) || compareSeniority(a, b);
}

/** Prefers connected and healthy sites. Members without endpoints, unseen by replicas, are last. */
function compareLiveness<O extends Offer>(a: Ranked<O>, b: Ranked<O>): number {
  const byPresence = PRESENCES.indexOf(a.presence) - PRESENCES.indexOf(b.presence);
  // An identical entry stays as long as any site has it.
  const byCopy = Number(!a.isCopy) - Number(!b.isCopy);
  if (a.role === "newcomer") return byCopy || byPresence || Number(a.isIdle) - Number(b.isIdle);
  const byHealth = HEALTH.indexOf(a.endpoints) - HEALTH.indexOf(b.endpoints);
  const isOneEmpty = a.endpoints === "none" || b.endpoints === "none";
  // Only the owner's rules are served, so one without TLS would end that of the other members.
  const byTls = Number(!a.hasTls) - Number(!b.hasTls);
  return isOneEmpty ? byHealth || byPresence : byTls || byPresence || byHealth;
}

/** Returns what only one site can have: the hosts, and the name in a form that no host has. */
export function keysOf(entry: string, hosts: readonly string[]): string[] {
  return [...hosts, nameKey(entry)];
}

export function nameKey(entry: string): string {
  return `name ${entry}`;
}

/** Relates offers to the entries that are served. */
class Claims {
  readonly #states = new Multimap<HostState>();
  readonly #owners = new Multimap<SiteName>();
  readonly #wanting = new Multimap<SiteName>();

  constructor(current: readonly HostState[], offers: readonly Offer[]) {
    for (const state of current) {
      for (const key of keysOf(state.entry, state.definition.hosts)) {
        this.#owners.add(key, state.owner);
        this.#states.add(key, state);
      }
    }
    for (const offer of offers) {
      for (const key of keysOf(offer.entry, hostsOf(offer))) this.#wanting.add(key, offer.site);
    }
  }

  roleOf(offer: Offer, isHeir: boolean): SiteRole {
    if (offer.isLocal) return "local";
    if (isHeir) return "heir";
    const { site } = offer;
    const owned = keysOf(offer.entry, hostsOf(offer)).filter((key) => this.#owners.has(key));
    const own = owned.filter((key) => this.#owners.get(key).has(site));
    if (own.length > 0 && own.length === owned.length) return "owner";
    if (this.#isMember(offer)) return "member";
    return own.some((key) => this.#isContested(key, site)) ? "partOwner" : "newcomer";
  }

  /** Whether another site has the offer's name, and keeps it. */
  lacksName({ site, entry }: Offer): boolean {
    const key = nameKey(entry);
    const owners = this.#owners.get(key);
    return !owners.has(site) && !owners.isDisjointFrom(this.#wanting.get(key));
  }

  /** Whether an offer has no endpoints, and could join the entry that another site serves. */
  addsNothing(offer: Offer): boolean {
    if (offer.isLocal || offer.endpoints !== "none") return false;
    const [host = ""] = hostsOf(offer);
    return this.#states.get(host).values()
      .filter(({ definition }) => definition.resolution !== "NONE" && !definition.unshareable)
      .some(({ owner, definition }) => owner !== offer.site && accepts(offer, definition));
  }

  #isContested(key: string, site: SiteName): boolean {
    const isOthers = (one: SiteName): boolean => one !== site;
    return this.#wanting.count(key) > 1 || this.#owners.get(key).values().some(isOthers);
  }

  #isMember(offer: Offer): boolean {
    const [host = ""] = hostsOf(offer);
    return this.#states.get(host).values()
      .some(({ members, definition }) => members.has(offer.site) && accepts(offer, definition));
  }
}

/**
 * Returns the offers that rank after all others because their site has fewer rights than a rival
 * for the host: the site may not write to the rival's namespace, while the rival may write to the
 * site's. Only rivals for which `displaces` holds count.
 */
function findOverreaching<O extends Offer>(
  offers: readonly O[],
  displaces: (offer: O) => boolean,
  mayWrite: MayWrite,
): Set<O> {
  const overreaching = new Set<O>();
  const byHost = new Multimap<O>();
  for (const offer of offers) {
    for (const host of hostsOf(offer)) byHost.add(host, offer);
  }
  for (const host of byHost.keys()) {
    if (byHost.count(host) < 2) continue;
    const byNamespace = Map.groupBy(byHost.get(host), ({ entry }) => namespaceOf(entry));
    const places = Array.from(byNamespace, ([namespace, all]) => {
      const rivals = all.filter(displaces).map(({ site }) => site);
      return { namespace, rivals, bySite: Map.groupBy(all, ({ site }) => site) };
    });
    const sites = new Set(byHost.get(host).values().map(({ site }) => site));
    for (const site of sites) {
      const closed = places.filter(({ namespace }) => !mayWrite(site, namespace));
      if (closed.length === 0) continue;
      for (const { namespace, bySite } of places.filter(({ bySite }) => bySite.has(site))) {
        const reaches = (rival: SiteName): boolean => rival !== site && mayWrite(rival, namespace);
        if (!closed.some(({ rivals }) => rivals.some(reaches))) continue;
        for (const offer of bySite.get(site)!) overreaching.add(offer);
      }
    }
  }
  return overreaching;
}
