/**
 * Which clusters traffic to a service goes to.
 *
 * @module
 */
import type { Service, ServicePort } from "../../model/service.ts";
import type { ViewFinding } from "../translator.ts";
import type { Headers } from "../../wire/messages.ts";
import type { Target, Traffic, WeightedTarget } from "../served_service.ts";
import { type ClusterPolicy, policyFor } from "../rules/traffic_policies.ts";
import { clusterName } from "./names.ts";
import { isHidden } from "./served_parts.ts";

/** A share of the traffic. */
export interface ClusterShare {
  /** Name of the cluster. */
  readonly cluster: string;
  /** A whole number, 1 or more; all together stay below 2^32. */
  readonly weight: number;
  /** What is changed of the headers of what goes there; absent: nothing. */
  readonly headers?: Headers;
  /** What is said of connections to the cluster; absent: nothing. */
  readonly policy?: ClusterPolicy;
}

/** Where traffic goes. */
export interface Shares {
  /** Each cluster once, unless headers differ; empty: none of the targets exists. */
  readonly shares: readonly ClusterShare[];
  /** Subsets, ports and hosts that traffic should go to and that are not there, each as a text for a person. */
  readonly missing: readonly string[];
}

/** The service and how traffic to it is directed. */
export interface Directed {
  readonly service: Service;
  readonly traffic: Traffic;
  /** What else traffic may go to, by host; absent: nothing. */
  readonly others?: ReadonlyMap<string, Destination>;
  /** Whether it has no clusters of its own; absent: it has. */
  readonly routesOnly?: true;
}

/** A service that traffic is sent to, as the clients of one kind are served it. */
export interface Destination {
  /** Its clusters are called by the first of its hosts. `ports` are those that have clusters. */
  readonly service: Service;
  readonly subsets: Traffic["subsets"];
  readonly policies?: Traffic["policies"];
  /** Port that is meant where none is said; absent: the one that was called. */
  readonly usualPort?: number;
}

/**
 * Where traffic of a service may go, by host: `own` is what the service is served as, and `served` tells
 * the same of another service. Both leave out ports without clusters.
 */
export function destinationsByHost(
  traffic: Traffic,
  own: readonly Service[],
  served: (service: Service) => readonly Service[],
): ReadonlyMap<string, Destination> {
  const found = new Map<string, Destination>();
  for (const service of own) {
    for (const host of service.hosts) found.set(host, ownDestination(service, traffic));
  }
  for (const [host, { service: other, subsets, policies }] of traffic.elsewhere ?? []) {
    if (isHidden(other)) continue;
    const service = served(other).find(({ hosts }) => hosts.includes(host));
    if (service === undefined) continue;
    const [only, ...more] = other.ports;
    const usual = only === undefined || more.length > 0 ? {} : { usualPort: only.number };
    found.set(host, {
      service,
      subsets,
      ...(policies === undefined ? {} : { policies }),
      ...usual,
    });
  }
  return found;
}

function ownDestination(service: Service, { subsets, policies }: Traffic): Destination {
  return { service, subsets, ...(policies === undefined ? {} : { policies }) };
}

const MAX_WEIGHT = 2 ** 32 - 1;

/** The cluster of all endpoints of a port of the service. */
export function wholeCluster(service: Service, port: ServicePort): string {
  return clusterName(service.hosts[0]!, port.number);
}

/** The clusters of these targets, of traffic that came for this port. */
export function clusterShares(
  directed: Directed,
  port: ServicePort,
  targets: readonly WeightedTarget[],
): Shares {
  const missing: string[] = [];
  const found = new Map<string, ClusterShare>();
  targets.forEach((target, index) => {
    const place = clusterOf(directed, port, target);
    if ("lack" in place) {
      missing.push(place.lack);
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

/** All endpoints of a port of the service. */
export function wholeShare({ service, traffic }: Directed, port: ServicePort): ClusterShare {
  const policy = policyFor(traffic.policies?.get(service.hosts[0]!), port.number);
  const cluster = wholeCluster(service, port);
  return { cluster, weight: 1, ...(policy === undefined ? {} : { policy }) };
}

/** The name of a cluster, or what there would have to be for it. */
export type Found =
  | { readonly cluster: string; readonly policy?: ClusterPolicy }
  | { readonly lack: string };

/** The cluster of a target, of traffic that came for this port. */
export function clusterOf(
  { service, traffic, others, routesOnly }: Directed,
  called: ServicePort,
  { host, subset, port }: Target,
): Found {
  const own = routesOnly === undefined && service.hosts.includes(host);
  const there: Destination | undefined = own ? ownDestination(service, traffic) : others?.get(host);
  if (there === undefined || there.service.ports.length === 0) return { lack: `host ${host}` };
  const lacks = (what: string) => ({ lack: own ? `its ${what}` : `${what} of ${host}` });
  const number = port ?? there.usualPort ?? called.number;
  if (!there.service.ports.some((one) => one.number === number)) return lacks(`port ${number}`);
  if (subset !== undefined && !there.subsets.has(subset)) return lacks(`subset ${subset}`);
  const name = there.service.hosts[0]!;
  const policy = policyFor(there.policies?.get(name), number, subset);
  return {
    cluster: clusterName(name, number, subset),
    ...(policy === undefined ? {} : { policy }),
  };
}

/** Findings for what traffic should go to and cannot, and for what should get copies of it and does not. */
export function missingTargets(
  key: string,
  missing: Iterable<string>,
  mirrors: Iterable<string> = [],
): ViewFinding[] {
  const rule = "view/missing-target";
  const [targets, copies] = [missing, mirrors].map((texts) => [...new Set(texts)]);
  const absent = (lacks: readonly string[]) =>
    `${lacks.join(", ")}, which ${lacks.length === 1 ? "is" : "are"} not there`;
  return [
    ...(targets!.length === 0 ? [] : [{
      key,
      rule,
      message: `traffic should go to ${absent(targets!)}; ` +
        "the other targets share it, and where there are none it is refused",
    }]),
    ...(copies!.length === 0 ? [] : [{
      key,
      rule,
      message: `copies of requests should go to ${absent(copies!)}; they are not made`,
    }]),
  ];
}
