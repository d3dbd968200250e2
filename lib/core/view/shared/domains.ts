/** Computes the virtual host domains of a service and resolves conflicts between services. */
import ipaddr from "ipaddr.js";
import { formatHostPort } from "../../../base/util/host_port.ts";
import type { Service } from "../../../base/model/service.ts";
import type { ViewFinding } from "../translator.ts";

/** A name by which a service can be called. */
export interface Domain {
  readonly text: string;
  /** Lower ranks win. See {@link RANK}. */
  readonly rank: number;
}

/** The kinds of name, in order of precedence. */
export const RANK = {
  /** A full host or an address. */
  host: 0,
  alias: 1,
  /** Another spelling of a host, which Istio accepts from this client too. */
  spelling: 2,
  /** Derived from the service's name and namespace. */
  serviceName: 3,
  /** A name that the service gets only if it is free. Losing it is not reported. */
  spare: 4,
} as const;

/** The names that a service claims on one port. */
export interface DomainClaim {
  /** `namespace/name` of the service. */
  readonly key: string;
  readonly domains: readonly Domain[];
}

/** The result of resolving domain conflicts. */
export interface ResolvedDomains {
  /** The names granted to each claim, in claim order. */
  readonly granted: readonly (readonly string[])[];
  /** One finding for each service that lost a name. */
  readonly findings: readonly ViewFinding[];
}

/** Returns every name of the service, both without a port and with each of the ports. */
export function domainsOf(service: Service, ports: readonly number[]): Domain[] {
  const { name, namespace, hosts, addresses, aliases } = service;
  const texts = new Map<string, number>();
  const add = (names: readonly string[], rank: number) => {
    for (const text of names) if (!texts.has(text)) texts.set(text, rank);
  };
  add(hosts, RANK.host);
  add(addresses.flatMap(singleAddress), RANK.host);
  add(aliases, RANK.alias);
  const derived = [name, `${name}.${namespace}`, `${name}.${namespace}.svc`];
  // A remote source may name an object anything, such as `*`.
  add(derived.filter((text) => /^[\w-]+(\.[\w-]+)*$/.test(text)), RANK.serviceName);
  const domains: Domain[] = [];
  texts.forEach((rank, text) => {
    domains.push({ text: text.includes(":") ? `[${text}]` : text, rank });
    for (const port of ports) domains.push({ text: formatHostPort(text, port), rank });
  });
  return domains;
}

/**
 * Returns the other spellings of hosts that a DNS resolver accepts: with a trailing dot, and for
 * `NAME.NAMESPACE.DOMAIN` the short forms. `client` is the namespace in which `NAME` alone is meant.
 */
export function hostSpellings(hosts: readonly string[], domain: string, client: string): Domain[] {
  const spellings: Domain[] = [];
  const add = (text: string, rank: number = RANK.spelling) => spellings.push({ text, rank });
  for (const host of hosts) {
    if (host !== "*" && !host.endsWith(".")) add(`${host}.`);
    const labels = labelsBefore(domain, host);
    if (labels.length < 2) continue;
    const stem = labels.join(".");
    add(stem);
    if (domain.startsWith("svc.")) add(`${stem}.svc`);
    if (labels.length === 2) add(labels[0]!, labels[1] === client ? RANK.spelling : RANK.spare);
  }
  return spellings;
}

/** Returns the labels of a host in front of the domain. A wildcard or a host outside it has none. */
function labelsBefore(domain: string, host: string): string[] {
  const inside = host.endsWith(`.${domain}`) && !host.includes("*");
  return inside ? host.slice(0, -domain.length - 1).split(".") : [];
}

/**
 * Returns the namespaces whose clients need their own view, because a bare name means their own
 * host to them and is also claimed by another service. `services` are keyed by `namespace/name`.
 */
export function namespacesWithOwnNames(
  services: Iterable<readonly [string, { readonly hosts?: readonly string[] }]>,
  domain: string,
): ReadonlySet<string> {
  const claims: { key: string; name: string; home?: string }[] = [];
  for (const [key, { hosts = [] }] of services) {
    claims.push({ key, name: key.slice(key.indexOf("/") + 1) });
    for (const host of hosts) {
      const labels = labelsBefore(domain, host);
      if (labels.length === 2) claims.push({ key, name: labels[0]!, home: labels[1]! });
    }
  }
  const contested = Map.groupBy(claims, ({ name }) => name).values().filter((same) =>
    same.some(({ key }) => key !== same[0]!.key) ||
    same.filter(({ home }) => home !== undefined).length > 1
  );
  return new Set(contested.flatMap((same) => same.flatMap(({ home }) => home ?? [])));
}

/** Returns the address without its prefix length, or nothing if it is a range of several. */
function singleAddress(address: string): string[] {
  const slash = address.indexOf("/");
  if (slash < 0) return [address];
  const bits = ipaddr.IPv6.isValid(address.slice(0, slash)) ? "128" : "32";
  return address.slice(slash + 1) === bits ? [address.slice(0, slash)] : [];
}

interface Owner {
  readonly claim: number;
  readonly rank: number;
}

/**
 * Grants each name, compared case-insensitively, to one claim. The lowest rank wins, then a service
 * in `namespace`, then the first key. `where` is used in findings, for example "port 80".
 */
export function resolveDomains(
  claims: readonly DomainClaim[],
  namespace: string,
  where: string,
): ResolvedDomains {
  const inDefaultNamespace = claims.map(({ key }) => key.startsWith(`${namespace}/`));
  const better = (a: Owner, b: Owner) => {
    if (a.rank !== b.rank) return a.rank < b.rank;
    if (inDefaultNamespace[a.claim] !== inDefaultNamespace[b.claim]) {
      return inDefaultNamespace[a.claim]!;
    }
    return claims[a.claim]!.key < claims[b.claim]!.key;
  };
  const owners = new Map<string, Owner>();
  /** The claims that have a name twice, or share one with another claim. */
  const contested = new Set<number>();
  claims.forEach(({ domains }, claim) => {
    for (const { text, rank } of domains) {
      const folded = text.toLowerCase();
      const owner = owners.get(folded);
      const mine = { claim, rank };
      if (owner === undefined || better(mine, owner)) owners.set(folded, mine);
      if (owner !== undefined) contested.add(owner.claim).add(claim);
    }
  });
  const findings: ViewFinding[] = [];
  const granted = claims.map(({ key, domains }, claim) => {
    if (!contested.has(claim)) return domains.map(({ text }) => text);
    const got = new Map<string, string>();
    const lost = new Map<string, string>();
    for (const { text, rank } of domains) {
      const folded = text.toLowerCase();
      const owner = owners.get(folded)!.claim;
      if (owner === claim) got.set(folded, got.get(folded) ?? text);
      else if (claims[owner]!.key !== key && rank !== RANK.spare) {
        lost.set(text, claims[owner]!.key);
      }
    }
    if (lost.size > 0) findings.push(domainTakenFinding(key, lost, where));
    return [...got.values()];
  });
  return { granted, findings };
}

function domainTakenFinding(
  key: string,
  lost: ReadonlyMap<string, string>,
  where: string,
): ViewFinding {
  const byOwner = new Map<string, string[]>();
  for (const [text, owner] of lost) byOwner.set(owner, [...byOwner.get(owner) ?? [], text]);
  const parts = Array.from(byOwner, ([owner, texts]) => `${texts.join(", ")} go to ${owner}`);
  return {
    key,
    rule: "view/domain-taken",
    message: `on ${where}, requests for ${parts.join(", and requests for ")}; ` +
      "call this service by its full host name",
  };
}
