/**
 * What must hold for each receiver, and between the two. No I/O.
 *
 * @module
 */
import { isDeepStrictEqual } from "node:util";
import { type Event, type Host, HOSTS, type SiteName, type Sites } from "./events.ts";
import { type Hosts, isRuleFor, type View } from "./view.ts";

export type ReceiverName = "single" | "replica";
export type Views = Readonly<Record<ReceiverName, View>>;

export interface Violation {
  /** The kind of failure, which shrinking preserves. */
  readonly check: string;
  readonly message: string;
}

/** `sites` is the state after the event, and `before` what the receiver served before it. */
export function checkOwnership(
  receiver: ReceiverName,
  before: Hosts,
  now: Hosts,
  sites: Sites,
  hosts: readonly Host[] = HOSTS,
): Violation[] {
  return hosts.flatMap((host) => {
    const sentFor = (site: SiteName | undefined) => {
      const sent = site && sites.get(site)?.sent;
      return sent?.host === host ? sent : undefined;
    };
    const [oldOwner] = before[host].owners;
    const { rules } = now[host];
    // The entry of an owner that leaves may outlast the creation of its successor's.
    const owners = now[host].owners.filter((site) => site !== oldOwner || sentFor(site));
    if (owners.length > 1 || (sentFor(oldOwner) && owners[0] !== oldOwner)) {
      const message = `${host} has passed from ${oldOwner} to ${owners.join(" and ") || "nobody"}`;
      return { check: `${receiver} keeps the owner`, message };
    }
    // A site that was blocked until now has had no chance to write its rule.
    const [owner] = owners;
    const wasMember = owner === oldOwner || servingSites(before, host).includes(owner!);
    const hasLostRule = before[host].rules.length > 0 && rules.length === 0;
    if (!hasLostRule || !wasMember || !sentFor(owner)?.rule) return [];
    const message = `${host} has lost its rule, although its owner ${owner} has one`;
    return { check: `${receiver} keeps the rule`, message };
  });
}

export function checkRestart(receiver: ReceiverName, before: View, now: View): Violation[] {
  const changed = new Set(before.versions).symmetricDifference(new Set(now.versions));
  const ownersOf = ({ hosts }: View) => HOSTS.map((host) => hosts[host].owners);
  if (changed.size === 0 && isDeepStrictEqual(ownersOf(before), ownersOf(now))) return [];
  const message = `the restart has changed ${[...changed].join(", ") || "an owner"}`;
  return [{ check: `${receiver} restarts without a change`, message }];
}

/** Returns the differences, those that clients notice first. */
export function compare({ single, replica }: Views): Violation[] {
  const ofHosts = (["endpoints", "ports", "rules", "owners"] as const).flatMap((aspect) =>
    HOSTS.flatMap((host) =>
      differenceOf(aspect, ` of ${host}`, single.hosts[host][aspect], replica.hosts[host][aspect])
    )
  );
  const ofWithdrawals = HOSTS.flatMap((host) =>
    differenceOf("withdrawn sites", ` of ${host}`, single.withdrawn[host], replica.withdrawn[host])
  );
  const ofBlocks = differenceOf("blocked objects", "", single.blocked, replica.blocked);
  return [...ofHosts, ...ofWithdrawals, ...ofBlocks];
}

function differenceOf(
  aspect: string,
  scope: string,
  single: readonly unknown[],
  replica: readonly unknown[],
): Violation[] {
  if (isDeepStrictEqual(single, replica)) return [];
  const message = `${aspect}${scope}: single [${single.join(", ")}], replica [${
    replica.join(", ")
  }]`;
  return [{ check: `equal ${aspect}`, message }];
}

/**
 * Whether the receivers differ by their one policy. When an owner changes a definition, a replica
 * leaves withdrawn sites out of the vote, and a single receiver counts them.
 * That holds only if the two counts give different results, and each receiver follows its own.
 */
export function differsByPolicy(before: Views, now: Views, sites: Sites): boolean {
  return HOSTS.some((host) => {
    const { owners: [oldOwner], ports: oldPorts } = before.replica.hosts[host];
    const hasStayed = oldOwner !== undefined && sites.get(oldOwner)?.sent !== undefined;
    const owner = hasStayed ? oldOwner : now.single.hosts[host].owners[0];
    const wanted = owner && sites.get(owner)?.sent;
    if (!wanted || (wanted.host === host && oldPorts.includes(wanted.port))) return false;

    const wasWithdrawn = before.replica.withdrawn[host];
    const members = [
      ...new Set([owner, ...servingSites(before.replica.hosts, host), ...wasWithdrawn]),
    ]
      .filter((site) => site === owner || sites.get(site)?.sent?.endpoints.length);
    // The endpoints of an owner that was empty count on a replica, but are not yet served.
    const isRefilled = wanted.endpoints.length > 0 && !wanted.isFailing &&
      !servingSites(now.single.hosts, host).includes(owner);
    const isWithdrawn = (site: SiteName) =>
      site !== owner && (isRefilled || !servingSites(now.single.hosts, host).includes(site)) &&
      (!sites.get(site)!.isConnected || sites.get(site)!.sent!.isFailing);
    const agrees = (site: SiteName) => {
      const { isConnected, sent } = sites.get(site)!;
      return isConnected && sent!.host === wanted.host && sent!.port === wanted.port;
    };
    const voters = members.filter((site) => !isWithdrawn(site));
    const isServedBy = ({ hosts }: View) =>
      [...hosts[wanted.host].owners, ...servingSites(hosts, wanted.host)].includes(owner) &&
      hosts[wanted.host].ports.includes(wanted.port);
    const passesAmong = (counted: SiteName[]) => 2 * counted.filter(agrees).length > counted.length;
    const follows = (view: View, counted: SiteName[]) =>
      passesAmong(counted) ? isServedBy(view) : isDeepStrictEqual(view.hosts[host].ports, oldPorts);
    return passesAmong(voters) !== passesAmong(members) &&
      follows(now.replica, voters) && follows(now.single, members);
  });
}

/**
 * Whether a host has passed on by something that a cluster does not hold: the offer of a site that
 * is blocked, empty or disconnected. A single receiver has those, and a replica learns them only
 * from the sites that are connected to it, in no order.
 */
export function differsByKnowledge(before: Views, now: Views, sites: Sites): boolean {
  return HOSTS.some((host) => {
    const [oldOwner] = before.replica.hosts[host].owners;
    const [owner] = now.single.hosts[host].owners;
    const isAway = (site: SiteName) => !sites.get(site)!.isConnected;
    if (hasUnstoredMember(now, host, sites)) return true;
    if (owner === undefined && oldOwner === undefined) return false;
    if (hasUnstoredChange(before, now, host, sites)) return true;
    if (owner === oldOwner) return false;
    if (owner === undefined) return claimantsOf(host, sites).some(isAway);
    if (isAway(owner)) return true;
    // Nor does it hold a member's name for the entry, or the rules that go with its last definition.
    const namesakes = [...sites]
      .filter(([site, { sent }]) => site !== owner && sent?.name === sites.get(owner)!.sent?.name);
    const isNameTaken = namesakes.some(([site, { sent }]) =>
      site === oldOwner || sent?.host !== host
    );
    // Like a free host, a free name goes to the site that claims it first.
    const hasLostName = now.replica.hosts[host].owners.length === 0 &&
      namesakes.some(([site]) => isNewOwner(site, before.replica, now.replica));
    if (hasLostName) return true;
    const isWaiting = now.single.blocked.some((one) => one.startsWith(`${owner}: ServiceEntry`));
    if (oldOwner !== undefined && (isNameTaken || isWaiting)) return true;
    return heirsOf(before.replica, host, sites).length === 0 && claimantsOf(host, sites).length > 1;
  });
}

/**
 * Whether a name has become free, and the receivers have given it to different sites. A single
 * receiver takes the next in order, and a replica the connected one that claims it first.
 */
export function differsByFreeName(before: Views, now: Views, sites: Sites): boolean {
  return [...now.single.holders].some(([key, next]) => {
    const last = before.single.holders.get(key);
    const first = now.replica.holders.get(key);
    if (last === undefined || last === next || first === next || first === last) return false;
    if (!sites.get(next)!.isConnected) return true;
    // The rules of a shared host are never free: they pass with it.
    const host = HOSTS.find((one) => isRuleFor(key, one));
    if (host === undefined || heirsOf(before.replica, host, sites).length > 0) return false;
    return first !== undefined && claimantsOf(host, sites).includes(first);
  });
}

/**
 * Whether the site of an event has written a rule for a host before the host's owner did. The owner
 * can create a rule of that name only after this one has gone.
 */
export function holdsForeignRule({ hosts, holders }: View, host: Host, event: Event): boolean {
  if (event.do === "restart" || hosts[host].owners.includes(event.site)) return false;
  return [...holders].some(([key, site]) => site === event.site && isRuleFor(key, host));
}

/**
 * Whether a definition has come into force that a site had sent before it disconnected. A cluster has
 * its WorkloadEntries for it, but a single receiver stores no blocked change.
 */
function hasUnstoredChange(before: Views, now: Views, host: Host, sites: Sites): boolean {
  const { ports } = now.replica.hosts[host];
  if (isDeepStrictEqual(before.replica.hosts[host].ports, ports)) return false;
  if (!isDeepStrictEqual(now.single.hosts[host].ports, ports)) return false;
  const isIn = ({ hosts, withdrawn }: View, site: SiteName) =>
    [...servingSites(hosts, host), ...withdrawn[host]].includes(site);
  return claimantsOf(host, sites).some((site) => {
    const { isConnected, sent } = sites.get(site)!;
    const agrees = !isConnected && ports.includes(sent!.port);
    return agrees && isIn(now.replica, site) && !isIn(now.single, site);
  });
}

/** To a replica, the blocked edit of an empty member is a new service, whose rule does not wait. */
function hasUnstoredMember({ single, replica }: Views, host: Host, sites: Sites): boolean {
  return claimantsOf(host, sites).some((site) => {
    const blocks = ({ blocked }: View, kind: string) =>
      blocked.some((one) => one.startsWith(`${site}: ${kind}`));
    const isOwner = HOSTS.some((one) => replica.hosts[one].owners.includes(site));
    if (isOwner || sites.get(site)!.sent!.endpoints.length > 0) return false;
    return blocks(single, "ServiceEntry") && blocks(replica, "ServiceEntry") &&
      blocks(single, "DestinationRule") && !blocks(replica, "DestinationRule");
  });
}

function isNewOwner(site: SiteName, before: View, now: View): boolean {
  return HOSTS.some((host) =>
    now.hosts[host].owners.includes(site) && !before.hosts[host].owners.includes(site)
  );
}

/** Whether several sites may take a host at once, so that both have it until one has seen the other. */
export function isContested(before: View, host: Host, sites: Sites): boolean {
  const claimants = claimantsOf(host, sites);
  const [oldOwner] = before.hosts[host].owners;
  if (claimants.length < 2 || claimants.includes(oldOwner!)) return false;
  // An owner that moves takes its entry along, so there is nothing to hand over.
  const hasMoved = oldOwner !== undefined && sites.get(oldOwner)?.sent !== undefined;
  return hasMoved || heirsOf(before, host, sites).length === 0;
}

/**
 * Whether a member withdraws its endpoints while the owner waits to move. The owner then takes entry
 * and rule along, and the member writes its own one after the other, as a new site does.
 */
export function isCreatedAnew(before: View, host: Host, event: Event, sites: Sites): boolean {
  if (event.do !== "empty" || sites.get(event.site)?.sent?.host !== host) return false;
  const [oldOwner] = before.hosts[host].owners;
  const wanted = oldOwner && sites.get(oldOwner)?.sent;
  return wanted !== undefined && wanted.host !== host;
}

/** Returns the members whose endpoints were in a host, and that have not left it. */
function heirsOf({ hosts, withdrawn }: View, host: Host, sites: Sites): SiteName[] {
  return [...servingSites(hosts, host), ...withdrawn[host]]
    .filter((site) => site !== hosts[host].owners[0] && sites.get(site)?.sent !== undefined);
}

function claimantsOf(host: Host, sites: Sites): SiteName[] {
  return [...sites].filter(([, { sent }]) => sent?.host === host).map(([site]) => site);
}

function servingSites(hosts: Hosts, host: Host): SiteName[] {
  return hosts[host].endpoints.map((endpoint) => endpoint[0] as SiteName);
}
