/**
 * What must hold for each receiver, and between the two. No I/O.
 *
 * @module
 */
import { isDeepStrictEqual } from "node:util";
import { type Host, HOSTS, type Kind, type SiteName, type Sites } from "./events.ts";
import { type Hosts, type View } from "./view.ts";

/** `replica` is whichever receiver writes to the cluster. */
export type ReceiverName = "single" | "replica";
export type Views = Readonly<Record<ReceiverName, View>>;

export interface Violation {
  /** The kind of failure, which shrinking preserves. */
  readonly check: string;
  readonly message: string;
}

/** What the receivers are compared by, for one host. */
const ASPECTS = {
  "endpoints": ({ hosts }, host) => hosts[host].endpoints,
  "ports": ({ hosts }, host) => hosts[host].ports,
  "rules": (
    { hosts },
    host,
  ) => [...hosts[host].rules, ...hosts[host].encrypted.map((port) => `TLS on ${port}`)],
  "owners": ({ hosts }, host) => hosts[host].owners,
  "withdrawn sites": ({ withdrawn }, host) => withdrawn[host],
  "blocked entries": (...args) => blocksOf("ServiceEntry", ...args),
  "blocked rules": (...args) => blocksOf("DestinationRule", ...args),
} satisfies Record<string, (view: View, host: Host, sites: Sites) => readonly unknown[]>;

export type Aspect = keyof typeof ASPECTS;

export interface Difference extends Violation {
  readonly host: Host;
  readonly aspect: Aspect;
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
    const [owner] = owners;
    const hasLostRule = before[host].rules.length > 0 && rules.length === 0;
    if (!hasLostRule || !sentFor(owner)?.rule) return [];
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
export function compare({ single, replica }: Views, sites: Sites): Difference[] {
  return Object.entries(ASPECTS).flatMap(([aspect, read]) =>
    HOSTS.flatMap((host) => {
      const [one, other] = [single, replica].map((view) => read(view, host, sites));
      if (isDeepStrictEqual(one, other)) return [];
      const message = `${aspect} of ${host}: single [${one!.join(", ")}], replica [${
        other!.join(", ")
      }]`;
      return { check: `equal ${aspect}`, message, host, aspect: aspect as Aspect };
    })
  );
}

/** Returns the blocks of the sites that want a host. A site without a service counts for the first. */
function blocksOf(kind: Kind, { blocked }: View, host: Host, sites: Sites): string[] {
  return blocked.filter((block) => {
    const { host: wanted = HOSTS[0] } = sites.get(block[0] as SiteName)?.sent ?? {};
    return wanted === host && block.includes(`: ${kind} `);
  });
}

/** Returns the members whose endpoints were in a host, and that have not left it. */
export function heirsOf({ hosts, withdrawn }: View, host: Host, sites: Sites): SiteName[] {
  return [...servingSites(hosts, host), ...withdrawn[host]]
    .filter((site) => site !== hosts[host].owners[0] && sites.get(site)?.sent !== undefined);
}

export function claimantsOf(host: Host, sites: Sites): SiteName[] {
  return [...sites].filter(([, { sent }]) => sent?.host === host).map(([site]) => site);
}

export function servingSites(hosts: Hosts, host: Host): SiteName[] {
  return hosts[host].endpoints.map((endpoint) => endpoint[0] as SiteName);
}
