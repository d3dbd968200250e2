/** Resolves route destinations to clusters. */
import type { Service, ServicePort } from "../../../base/model/service.ts";
import type { ViewFinding } from "../translator.ts";
import type { Headers } from "../../../base/wire/messages.ts";
import type { RouteTarget } from "../rules/route_features.ts";
import type { Traffic, WeightedTarget } from "../served_service.ts";
import { type ClusterPolicy, policyFor } from "../rules/traffic_policies.ts";
import { clusterName } from "./names.ts";
import { isHidden } from "./served_parts.ts";
import { distinctOmissions } from "../rules/omission.ts";

/** A cluster and its share of a route's traffic. */
export interface ClusterShare {
  readonly cluster: string;
  /** A positive integer. The sum over a route is below 2^32. */
  readonly weight: number;
  /** Header changes for traffic to this cluster. */
  readonly headers?: Headers;
  /** The cluster's traffic policy. */
  readonly policy?: ClusterPolicy;
}

/** A destination that does not exist. With a `port` or `subset`, only that is missing. */
export interface MissingTarget extends RouteTarget {
  /** Names it in a finding. */
  readonly text: string;
}

/** The resolved destinations of a route. */
export interface Shares {
  /** Each cluster appears once, unless its targets change headers. Empty if no target exists. */
  readonly shares: readonly ClusterShare[];
  readonly missing: readonly MissingTarget[];
}

/** A service with its traffic rules. */
export interface RoutedService {
  readonly service: Service;
  readonly traffic: Traffic;
  /** Other services that routes may lead to, by host. */
  readonly others?: ReadonlyMap<string, DestinationHost>;
  /** Set if the service has no clusters of its own. */
  readonly routesOnly?: true;
}

/** A destination host, as it is served to one kind of client. */
export interface DestinationHost {
  /**
   * The services that have the host, each with different ports. Their clusters are named after
   * their first host, and `ports` lists only ports that have clusters.
   */
  readonly services: readonly Service[];
  readonly subsets: Traffic["subsets"];
  readonly policies?: Traffic["policies"];
  /** The port to use if a target names none. Absent means the port that was called. */
  readonly defaultPort?: number;
}

/**
 * Returns the services that a service's routes may lead to, by host. `own` is the service as it is
 * served, and `served` returns the same for another service. Both must omit ports without clusters.
 */
export function destinationsByHost(
  traffic: Traffic,
  own: readonly Service[],
  served: (service: Service) => readonly Service[],
): ReadonlyMap<string, DestinationHost> {
  const found = new Map<string, DestinationHost>();
  for (const service of own) {
    for (const host of service.hosts) found.set(host, ownDestination(service, traffic));
  }
  for (const [host, destination] of traffic.elsewhere ?? []) {
    const { service, otherPorts = [], subsets, policies } = destination;
    const all = [service, ...otherPorts].filter((one) => !isHidden(one));
    const services = all.flatMap((one) => served(one)).filter(({ hosts }) => hosts.includes(host));
    if (services.length === 0) continue;
    const [only, ...more] = all.flatMap(({ ports }) => ports);
    const usual = only === undefined || more.length > 0 ? {} : { defaultPort: only.number };
    found.set(host, {
      services,
      subsets,
      ...(policies === undefined ? {} : { policies }),
      ...usual,
    });
  }
  return found;
}

function ownDestination(service: Service, { subsets, policies }: Traffic): DestinationHost {
  return { services: [service], subsets, ...(policies === undefined ? {} : { policies }) };
}

const MAX_WEIGHT = 2 ** 32 - 1;

/** Returns the name of the cluster that holds all endpoints of a service port. */
export function defaultCluster(service: Service, port: ServicePort): string {
  return clusterName(service.hosts[0]!, port.number);
}

/** Resolves the targets of a route on this port to weighted clusters. */
export function clusterShares(
  routed: RoutedService,
  port: ServicePort,
  targets: readonly WeightedTarget[],
): Shares {
  const missing: MissingTarget[] = [];
  const found = new Map<string, ClusterShare>();
  targets.forEach((target, index) => {
    const place = clusterOf(routed, port, target);
    if ("missing" in place) {
      missing.push(place.missing);
      return;
    }
    const { headers } = target;
    const key = headers === undefined ? place.cluster : `${place.cluster} ${index}`;
    const weight = (found.get(key)?.weight ?? 0) + target.weight;
    found.set(key, { ...place, weight, ...(headers === undefined ? {} : { headers }) });
  });
  const sum = [...found.values()].reduce((total, { weight }) => total + weight, 0);
  if (sum <= MAX_WEIGHT) return { shares: [...found.values()], missing };
  const factor = (MAX_WEIGHT - found.size) / sum;
  const shares = Array.from(found.values(), (share) => ({
    ...share,
    weight: Math.max(1, Math.floor(share.weight * factor)),
  }));
  return { shares, missing };
}

/** Returns a share that sends all traffic to the service's own cluster for the port. */
export function defaultShare({ service, traffic }: RoutedService, port: ServicePort): ClusterShare {
  const policy = policyFor(traffic.policies?.get(service.hosts[0]!), port.number);
  const cluster = defaultCluster(service, port);
  return { cluster, weight: 1, ...(policy === undefined ? {} : { policy }) };
}

/** A resolved cluster, or the missing host, port or subset. */
export type ClusterLookup =
  | { readonly cluster: string; readonly policy?: ClusterPolicy }
  | { readonly missing: MissingTarget };

/** Resolves one target of a route on the called port. */
export function clusterOf(
  { service, traffic, others, routesOnly }: RoutedService,
  called: ServicePort,
  { host, subset, port }: RouteTarget,
): ClusterLookup {
  const own = routesOnly === undefined && service.hosts.includes(host);
  // A host that gets ports from other services too is both in the service and in `elsewhere`.
  const destination: DestinationHost | undefined = own && traffic.elsewhere?.has(host) !== true
    ? ownDestination(service, traffic)
    : others?.get(host);
  if (destination === undefined || destination.services.every(({ ports }) => ports.length === 0)) {
    return { missing: { host, text: `host ${host}` } };
  }
  const missing = (key: "port" | "subset", value: number | string): ClusterLookup => {
    const text = own ? `its ${key} ${value}` : `${key} ${value} of ${host}`;
    return { missing: { host, [key]: value, text } };
  };
  const number = port ?? destination.defaultPort ?? called.number;
  const owner = destination.services.find(({ ports }) =>
    ports.some((one) => one.number === number)
  );
  if (owner === undefined) return missing("port", number);
  if (subset !== undefined && !destination.subsets.has(subset)) return missing("subset", subset);
  const policy = policyFor(destination.policies?.get(host), number, subset);
  return {
    cluster: clusterName(owner.hosts[0]!, number, subset),
    ...(policy === undefined ? {} : { policy }),
  };
}

/** Returns findings for route destinations and mirror destinations that do not exist. */
export function missingTargets(
  key: string,
  missing: readonly MissingTarget[],
  mirrors: readonly MissingTarget[] = [],
): ViewFinding[] {
  const findings: ViewFinding[] = [];
  const report = (all: readonly MissingTarget[], action: string, outcome: string): void => {
    if (all.length === 0) return;
    const names = distinctOmissions(all).map(({ text }) => text);
    const absent = `${names.join(", ")}, which ${names.length === 1 ? "does" : "do"} not exist`;
    const message = `${action} to ${absent}; ${outcome}`;
    findings.push({ key, rule: "view/missing-target", message, missing: all });
  };
  const outcome = "it goes to the remaining destinations, or fails if there are none";
  report(missing, "traffic is routed", outcome);
  report(mirrors, "requests are mirrored", "those mirrors are skipped");
  return findings;
}
