/**
 * The differences between the two receivers that the documentation states. Each excuses one host,
 * from the event that causes it until its cause ends. No I/O.
 *
 * @module
 */
import { isDeepStrictEqual } from "node:util";
import {
  type Aspect,
  claimantsOf,
  type Difference,
  heirsOf,
  servingSites,
  type Views,
} from "./checks.ts";
import {
  type Case,
  type Event,
  type Host,
  HOSTS,
  type Service,
  type Site,
  type SiteName,
  type Sites,
} from "./events.ts";
import { type Hosts, isEntryOf, isRuleFor, type View } from "./view.ts";

/** One event, with what the receivers served before and after it. `sites` is the state after it. */
export interface Step {
  readonly mode: Case["mode"];
  readonly before: Views;
  readonly now: Views;
  readonly sitesBefore: Sites;
  readonly sites: Sites;
}

/** Tells whether a cause still holds after a later event. */
type Cause = (step: Step) => boolean;

export interface Exception {
  /** A file in `docs/`. */
  readonly page: string;
  readonly sentence: string;
  /** Default: all. */
  readonly aspects?: readonly Aspect[];
  causeIn(step: Step, host: Host, excused: Excused): Cause | undefined;
}

interface Excused {
  /** The excuses that held before the step. */
  readonly earlier: readonly Excuse[];
  /** The hosts that the exceptions listed before this one excuse in all aspects. */
  readonly now: ReadonlySet<Host>;
}

export interface Excuse {
  readonly exception: Exception;
  readonly host: Host;
  readonly holds: Cause;
}

/** One write of the replica. `before` is its view before the event, and `sites` the state after it. */
export interface Write {
  readonly event: Event;
  readonly before: View;
  readonly now: Hosts;
  /** The sites that have written a rule for a host in this event, each as `SITE HOST`. */
  readonly ruleWriters: ReadonlySet<string>;
  readonly sites: Sites;
}

export interface WriteException extends Pick<Exception, "page" | "sentence"> {
  readonly checks: RegExp;
  applies(write: Write, host: Host): boolean;
}

const INTERNALS = "contributing/internals.md";

const BLOCKED_AND_AWAY = {
  page: INTERNALS,
  sentence: "If a site's entry was blocked or has no endpoints, that site must be connected to " +
    "join the host or to become its owner, unless its entry is identical to the last owner's.",
};

const AGREED_AND_AWAY = {
  page: INTERNALS,
  sentence:
    "A member that agreed to a change and then disconnected stays in the host when the change passes.",
};

export const EXCEPTIONS = {
  withdrawnVotes: {
    page: INTERNALS,
    sentence: "Withdrawn sites are not counted when a change waits for more than half.",
    causeIn(step, host) {
      for (const shared of HOSTS) {
        const site = findSplitVote(step, shared);
        if (site === undefined) continue;
        if (host !== shared && host !== step.sites.get(site)!.sent!.host) continue;
        const resultIn = (view: View) => [
          isIn(site, host, view),
          view.hosts[host].ports,
          view.outvoted.includes(site),
        ];
        return ({ now }) => !isDeepStrictEqual(...both(now, resultIn));
      }
    },
  },
  awaySite: {
    ...BLOCKED_AND_AWAY,
    causeIn(step, host) {
      const { before, now, sites } = step;
      const site = claimantsOf(host, sites).find((one) =>
        isAway(one, step) && isIn(one, host, now.single) && !isIn(one, host, before.replica) &&
        !hasEntryOfLastOwner(one, host, step)
      );
      if (site === undefined) return undefined;
      // If it returns with a blocked edit, only a single receiver has a previous version to keep.
      return (later) =>
        (isAway(site, later) || hasBlockedEntry(site, later.now.single)) &&
        isIn(site, host, later.now.single) && !isIn(site, host, later.now.replica);
    },
  },
  outvotedAndAway: {
    page: INTERNALS,
    sentence: "When an owner moves its entry to another host, a disconnected member serves the " +
      "old one only after it has connected.",
    causeIn(step, host) {
      const { before, now, sites } = step;
      const [owner] = before.replica.hosts[host].owners;
      if (owner === undefined || !hasMovedEntry(owner, host, before.replica, sites)) return;
      if (!isOwner(owner, sites.get(owner)!.sent!.host, now.replica)) return undefined;
      const causes = heirsOf(before.replica, host, sites).map((site): Cause => (later) =>
        isAway(site, later) && isIn(site, host, later.now.single) &&
        !isIn(site, host, later.now.replica)
      );
      return causes.find((holds) => holds(step));
    },
  },
  // Its entry is still blocked, so a single receiver lets only its rule take over the host.
  ruleWithoutEntry: {
    ...BLOCKED_AND_AWAY,
    aspects: ["rules", "blocked rules"],
    causeIn(step, host) {
      const hasEntry = (views: Views) =>
        both(views, ({ hosts }) => hosts[host].owners.length > 0).includes(true);
      const causes = step.sites.keys()
        .filter((site) => !hasRuleFor(site, host, step.before.replica))
        .map((site): Cause => (later) =>
          !hasEntry(later.now) && isAway(site, later) && hasRuleFor(site, host, later.now.single)
        );
      return causes.find((holds) => holds(step));
    },
  },
  agreedAndLeft: {
    ...AGREED_AND_AWAY,
    aspects: ["endpoints", "withdrawn sites"],
    causeIn({ before, now, sites }, host) {
      const { ports } = now.replica.hosts[host];
      if (isDeepStrictEqual(before.replica.hosts[host].ports, ports)) return undefined;
      const site = claimantsOf(host, sites).find((one) =>
        !sites.get(one)!.isConnected && ports.includes(sites.get(one)!.sent!.port) &&
        isIn(one, host, now.replica) && !isIn(one, host, now.single)
      );
      return site && ((step) => isAway(site, step) && isIn(site, host, step.now.replica));
    },
  },
  // Like every member, it takes over when the owner leaves.
  agreedAndInherited: {
    ...AGREED_AND_AWAY,
    causeIn({ now }, host, { earlier }) {
      const [heir] = now.replica.hosts[host].owners;
      const hasStayed = earlier.some((one) =>
        one.host === host && one.exception.sentence === AGREED_AND_AWAY.sentence
      );
      if (heir === undefined || !hasStayed) return undefined;
      return (later) =>
        isAway(heir, later) && isOwner(heir, host, later.now.replica) &&
        !isIn(heir, host, later.now.single);
    },
  },
  awayHeir: {
    page: INTERNALS,
    sentence:
      "A disconnected member that takes over keeps the previous owner's rules until it connects. " +
      "So does one whose own rules wait for a blocked change of its hosts.",
    aspects: ["rules", "blocked rules"],
    causeIn(step, host) {
      const [owner] = step.now.replica.hosts[host].owners;
      if (!owner || isOwner(owner, host, step.before.replica)) return undefined;
      return (later) =>
        isOwner(owner, host, later.now.replica) &&
        (isAway(owner, later) || wantsOtherHost(owner, host, later));
    },
  },
  takenName: {
    page: INTERNALS,
    sentence:
      "A member whose entry name belongs to another host keeps serving under the previous " +
      "owner's name. A single receiver prefers another member",
    causeIn(step, host) {
      const [heir] = step.now.replica.hosts[host].owners;
      if (heir === undefined) return undefined;
      const sent = step.sites.get(heir)?.sent;
      // An heir whose change waits has not written its name yet, so another host can still take it.
      const [atSingle, atReplica] = both(step.before, (view) => holderOf(sent, view));
      const wasUnwritten = atSingle === heir && atReplica === undefined;
      if (isOwner(heir, host, step.before.replica) && !wasUnwritten) return undefined;
      if ((holderOf(sent, step.now.replica) ?? heir) === heir) return undefined;
      // Once its name is free, a change of ports that comes with the rename can still make it wait.
      return ({ now: { replica }, sites }) =>
        isOwner(heir, host, replica) && holderOf(sites.get(heir)?.sent, replica) !== heir;
    },
  },
  inheritedName: {
    page: INTERNALS,
    sentence:
      "No other site can use the previous owner's name for the entry until the new owner has renamed it.",
    causeIn(step, host) {
      const { now, sites } = step;
      const isInherited = (wanted: Service) => {
        const holder = holderOf(wanted, now.replica);
        if (holder === undefined || holder === holderOf(wanted, now.single)) return false;
        return nameOf(sites.get(holder)?.sent) !== nameOf(wanted) &&
          !isOwner(holder, host, now.replica);
      };
      const isWanted = claimantsOf(host, sites).some((site) => isInherited(sites.get(site)!.sent!));
      return isWanted ? (later) => later === step : undefined;
    },
  },
  firstClaim: {
    page: INTERNALS,
    sentence: "Among sites that keep a previous version, and for the name of a rule, it goes to " +
      "whichever claims it first.",
    causeIn({ before, now, sites }, host, excused) {
      if (haveSameOwner(now, host)) return undefined;
      const [previous] = before.replica.hosts[host].owners;
      const [owner] = now.replica.hosts[host].owners;
      const isFree = owner !== undefined && owner !== previous &&
        heirsOf(before.replica, host, sites).length === 0 && claimantsOf(host, sites).length > 1;
      if (!isFree && !whollyExcused(excused.earlier).has(host)) return undefined;
      return (step) => !haveSameOwner(step.now, host);
    },
  },
  // A site that loses at only one receiver differs on both its hosts, and so does a rival for its name.
  followsOtherHost: {
    page: "reference/conflicts.md",
    sentence: "A conflict [blocks](safety.md#blocked-objects) the object that loses it, and an " +
      "edit that would lose keeps the previous version.",
    causeIn(step, host, excused) {
      const { now, sites } = step;
      const concerns = (site: SiteName, one: Host) =>
        sites.get(site)!.sent?.host === one ||
        both(now, (view) => isIn(site, one, view)).includes(true);
      const namesakesOf = (site: SiteName) =>
        sites.keys().filter((one) =>
          nameOf(sites.get(one)!.sent) === nameOf(sites.get(site)!.sent)
        );
      const others = [...excused.now].filter((one) => one !== host);
      const follows = (site: SiteName) =>
        !isDeepStrictEqual(...both(now, (view) => placeOf(site, host, view))) &&
        namesakesOf(site).some((one) => others.some((other) => concerns(one, other)));
      return sites.keys().some(follows) ? (later) => later === step : undefined;
    },
  },
  // Only at one receiver has the site a previous version, and its rule waits only for an edit.
  ruleOfKeptEntry: {
    page: INTERNALS,
    sentence:
      "A change also waits for a blocked object whose new host, Gateway or delegate it needs",
    aspects: ["rules", "blocked rules"],
    causeIn(step, host, excused) {
      const isKeptOnce = (site: SiteName, other: Host) => {
        const keeping = both(step.now, (view) => view).filter((view) => isIn(site, other, view));
        return other !== host && keeping.length === 1 && hasBlockedRule(site, keeping[0]!);
      };
      const applies = claimantsOf(host, step.sites)
        .filter((site) => !both(step.now, (view) => hasBlockedEntry(site, view)).includes(false))
        .some((site) => excused.now.values().some((other) => isKeptOnce(site, other)));
      return applies ? (later) => later === step : undefined;
    },
  },
} satisfies Record<string, Exception>;

/** The views leave out these blocks, so that nothing else of their hosts is excused. */
export const UNREPORTED_REMOVALS: Pick<Exception, "page" | "sentence"> = {
  page: INTERNALS,
  sentence: "A removal that waits for a blocked object may not be reported",
};

/** Each excuses a check of one host between the writes of one event, and never after the last. */
export const WRITE_EXCEPTIONS: readonly WriteException[] = [
  {
    page: INTERNALS,
    sentence: "Two sites that take a free host at once both have it until one has seen the other.",
    checks: /keeps the/,
    applies({ before, sites }, host) {
      const claimants = claimantsOf(host, sites);
      const [oldOwner] = before.hosts[host].owners;
      if (claimants.length < 2 || claimants.includes(oldOwner!)) return false;
      // An owner that moves takes its entry along, so there is nothing to hand over.
      const hasMoved = oldOwner !== undefined && sites.get(oldOwner)?.sent !== undefined;
      return hasMoved || heirsOf(before, host, sites).length === 0;
    },
  },
  {
    page: INTERNALS,
    sentence: "A host briefly has no rule while a new owner writes its entry anew, or while its " +
      "owner replaces another site's differing rule of the same name.",
    checks: /keeps the rule/,
    applies: (write, host) => isWrittenAnew(write, host) || replacesForeignRule(write, host),
  },
];

/** Returns the excuses that hold after a step: the earlier ones whose cause lasts, and new ones. */
export function excusesAfter(earlier: readonly Excuse[], step: Step): Excuse[] {
  const excuses = earlier.filter(({ holds }) => holds(step));
  for (const exception of Object.values<Exception>(EXCEPTIONS)) {
    const excused = { earlier, now: whollyExcused(excuses) };
    for (const host of HOSTS) {
      const holds = exception.causeIn(step, host, excused);
      if (holds?.(step)) excuses.push({ exception, host, holds });
    }
  }
  return excuses;
}

export function covers({ exception, host }: Excuse, difference: Difference): boolean {
  return host === difference.host && (exception.aspects?.includes(difference.aspect) ?? true);
}

function whollyExcused(excuses: readonly Excuse[]): Set<Host> {
  return new Set(excuses.filter((one) => !one.exception.aspects).map(({ host }) => host));
}

/**
 * Returns the owner of a host if its change has more than half of the sites by only one of the two
 * counts, and each receiver has followed its own count.
 */
function findSplitVote(step: Step, host: Host): SiteName | undefined {
  const owners = [...step.before.replica.hosts[host].owners, ...step.now.single.hosts[host].owners];
  return owners.find((owner) => hasSplitVote(step, host, owner));
}

function hasSplitVote({ mode, before, now, sites }: Step, host: Host, owner: SiteName): boolean {
  const { owners: [oldOwner], ports: oldPorts } = before.replica.hosts[host];
  const wanted = sites.get(owner)?.sent;
  if (!wanted || (wanted.host === host && oldPorts.includes(wanted.port))) return false;

  const members = [...sites]
    .filter(([site]) =>
      site !== owner && site !== oldOwner && hasEndpointsIn(site, host, before.replica)
    )
    // A member whose own change has passed at both receivers is no longer one of the sites.
    .filter(([site]) => both(now, (view) => hasEndpointsIn(site, host, view)).includes(true))
    .map(([, site]) => site)
    .filter(({ sent }) => sent?.endpoints.length);
  const agrees = ({ isConnected, sent }: Site) =>
    isConnected && sent!.host === wanted.host && sent!.port === wanted.port;
  const passesWith = (counted: Site[]) =>
    2 * (1 + counted.filter(agrees).length) > 1 + counted.length;
  // A change that has its majority can still wait for something else.
  const isOutvotedOnce =
    now.single.outvoted.includes(owner) !== now.replica.outvoted.includes(owner);
  const hasPassed = (view: View) =>
    isOutvotedOnce
      ? !view.outvoted.includes(owner)
      : isIn(owner, wanted.host, view) && view.hosts[wanted.host].ports.includes(wanted.port);
  if (hasPassed(now.single) !== passesWith(members)) return false;
  if (hasPassed(now.single) === hasPassed(now.replica)) return false;

  // A host keeps failing sites if most fail, and absent ones if they have its last healthy endpoints.
  const present = members.filter(({ isConnected }) => isConnected || mode !== "withdraw");
  const isHealthy = ({ sent }: Site) => !sent!.isFailing;
  const counts = [present, present.filter(isHealthy)];
  if (!present.some(isHealthy)) counts.push(members.filter(isHealthy));
  return counts.some((one) => passesWith(one) === hasPassed(now.replica));
}

/** Whether an owner wants another host under the name that it has, so that it cannot hand it over. */
function hasMovedEntry(owner: SiteName, host: Host, before: View, sites: Sites): boolean {
  const wanted = sites.get(owner)?.sent;
  return wanted !== undefined && wanted.host !== host && holderOf(wanted, before) === owner;
}

/** The sites' endpoints always differ, so only entries without any can be identical. */
function hasEntryOfLastOwner(site: SiteName, host: Host, step: Step): boolean {
  const [owner] = step.before.replica.hosts[host].owners;
  if (owner === undefined || isOwner(owner, host, step.now.replica)) return false;
  const entries = [step.sitesBefore.get(owner)?.sent, step.sites.get(site)!.sent]
    .map((sent) => sent?.endpoints.length === 0 && [nameOf(sent), sent.host, sent.port]);
  return entries[0] !== false && isDeepStrictEqual(entries[0], entries[1]);
}

/**
 * Whether a host has a new owner that has not written its rule yet, and that has inherited no entry:
 * it was not in the host, or the last owner has taken its entry to another one.
 */
function isWrittenAnew({ before, now, ruleWriters, sites }: Write, host: Host): boolean {
  const [oldOwner] = before.hosts[host].owners;
  const owner = now[host].owners.find((site) => site !== oldOwner);
  if (owner === undefined || ruleWriters.has(`${owner} ${host}`)) return false;
  return !isIn(owner, host, before) ||
    (oldOwner !== undefined && hasMovedEntry(oldOwner, host, before, sites));
}

/** Whether the site of the event had the host's rule, and the owner has another one. */
function replacesForeignRule({ event, before, sites }: Write, host: Host): boolean {
  const { owners: [owner], rules } = before.hosts[host];
  if (event.do === "restart" || owner === event.site) return false;
  if (owner !== undefined && rules.includes(sites.get(owner)?.sent?.rule ?? 0)) return false;
  return [...before.holders].some(([key, site]) => site === event.site && isRuleFor(key, host));
}

/** Describes whether a site is in a host, and on which ports. */
function placeOf(site: SiteName, host: Host, view: View): readonly number[] {
  return isIn(site, host, view) ? view.hosts[host].ports : [];
}

function both<T>({ single, replica }: Views, read: (view: View) => T): [T, T] {
  return [read(single), read(replica)];
}

function haveSameOwner(views: Views, host: Host): boolean {
  return isDeepStrictEqual(...both(views, ({ hosts }) => hosts[host].owners));
}

/** Returns the site that has the name of a service's entry. */
function holderOf(service: Service | undefined, { holders }: View): SiteName | undefined {
  return service && holders.entries().find(([key]) => isEntryOf(key, service))?.[1];
}

function nameOf(service: Service | undefined): string | undefined {
  return service && `${service.namespace}/${service.name}`;
}

function hasBlockedEntry(site: SiteName, { blocked }: View): boolean {
  return blocked.some((block) => block.startsWith(`${site}: ServiceEntry `));
}

function hasBlockedRule(site: SiteName, { blocked }: View): boolean {
  return blocked.some((block) => block.startsWith(`${site}: DestinationRule `));
}

function hasRuleFor(site: SiteName, host: Host, { holders }: View): boolean {
  return holders.entries().some(([key, holder]) => holder === site && isRuleFor(key, host));
}

/** The removal of a rule waits for such a change too. */
function wantsOtherHost(site: SiteName, host: Host, { sites }: Step): boolean {
  return (sites.get(site)?.sent?.host ?? host) !== host;
}

function isAway(site: SiteName, { sites }: Step): boolean {
  return sites.get(site)?.isConnected === false;
}

function isOwner(site: SiteName, host: Host, { hosts }: View): boolean {
  return hosts[host].owners.includes(site);
}

function hasEndpointsIn(site: SiteName, host: Host, { hosts, withdrawn }: View): boolean {
  return servingSites(hosts, host).includes(site) || withdrawn[host].includes(site);
}

function isIn(site: SiteName, host: Host, view: View): boolean {
  return isOwner(site, host, view) || hasEndpointsIn(site, host, view);
}
