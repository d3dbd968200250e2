/**
 * Finds VirtualService hosts that have no service. As in Istio, their HTTP routes are served on
 * port 80 if any service uses HTTP on that port, and on the HTTP ports of the VirtualService's other
 * hosts. A host that matches a wildcard service is also served on that service's HTTP ports, where
 * it takes precedence over the wildcard.
 */
import { namespaceOf } from "../../model/resource.ts";
import type { Service, ServicePort } from "../../model/service.ts";
import { appliesToPort } from "./combined_routes.ts";
import { wildcardsOf } from "./host_rule_index.ts";
import type { Traffic } from "../served_service.ts";
import { detectsProtocol, mayCarryHttp } from "../shared/names.ts";
import type { TrafficRules } from "./traffic_rules.ts";
import { covers } from "./virtual_routes.ts";

/** A VirtualService with hosts that no service has. */
export interface UnmatchedVirtualService {
  /** `VirtualService namespace/name`, which cannot collide with a service key. */
  readonly key: string;
  /** A service without endpoints that holds the unmatched hosts and their served ports. */
  readonly service: Service;
  readonly traffic: Traffic;
}

/** Looks up services by host. */
export interface ServiceLookup {
  /** Returns the hosts of all services. */
  hosts(): Iterable<string>;
  /** Returns the ports of a host, or undefined if the clients see no service that has it. */
  portsOf(host: string): readonly ServicePort[] | undefined;
  /** Whether a route can lead to the host. */
  hasClusters(host: string): boolean;
  /** Whether any service that the clients can call has HTTP on port 80. */
  readonly hasHttpOn80: boolean;
}

export interface UnmatchedOptions {
  readonly rules: TrafficRules;
  readonly services: ServiceLookup;
  /** The clients' namespace. If absent, only objects exported to all namespaces apply. */
  readonly client?: string;
  /** The cluster's service domain. Its services may exist without being known to Pinnace. */
  readonly domain: string;
}

/** The default port for hosts that have no service. */
const DEFAULT_PORT: ServicePort = { name: "http", number: 80, protocol: "HTTP" };

/** Whether the service uses HTTP on port 80. */
export function hasDefaultHttpPort({ ports }: Service): boolean {
  return ports.some((port) => port.number === DEFAULT_PORT.number && mayCarryHttp(port));
}

/** Returns each VirtualService that has hosts without a service once, in no particular order. */
export function unmatchedVirtualServices(
  options: UnmatchedOptions,
): readonly UnmatchedVirtualService[] {
  const { rules, client = "" } = options;
  const unmatchedHosts = [...rules.routedHosts()].filter((host) =>
    isUnmatched(host, options.services)
  );
  const byRule = Map.groupBy(unmatchedHosts, (host) => {
    const { virtualService, ruleKey = [] } = rules.of({ hosts: [host], namespace: client });
    // If the rule that names the host does not apply, a wildcard rule must not take its place. The
    // wildcard is served as a host of its own.
    return ruleKey.includes(host) ? virtualService : undefined;
  });
  return [...byRule].flatMap(([name, hosts]) =>
    name === undefined ? [] : [
      unmatchedServiceOf(name, hosts.sort(), options),
    ]
  ).filter((unmatched) => unmatched !== undefined);
}

/** Whether no service has the host or, for a wildcard, any host that it matches. */
function isUnmatched(host: string, services: ServiceLookup): boolean {
  if (services.portsOf(host) !== undefined) return false;
  if (!host.startsWith("*")) return true;
  const end = host.slice(1);
  for (const one of services.hosts()) if (one.endsWith(end)) return false;
  return true;
}

function unmatchedServiceOf(
  name: string,
  hosts: readonly string[],
  options: UnmatchedOptions,
): UnmatchedVirtualService | undefined {
  const { rules, services, client = "" } = options;
  const { ruleKey = [] } = rules.of({ hosts, namespace: client });
  const wanted = portsFor(hosts, ruleKey, services);
  const traffic = rules.of({ hosts, namespace: client, ports: wanted });
  const ports = wanted.filter((port) =>
    traffic.http.some((route) => appliesToPort(route, port.number))
  );
  // Skip VirtualServices that involve only in-cluster services.
  if (
    hosts.every((host) => host.endsWith(`.${options.domain}`)) &&
    !routesToKnownService(traffic, services)
  ) {
    return undefined;
  }
  const where = hosts.join(", ");
  const unservedHttp = traffic.http.length > 0 && wanted.length === 0
    ? [
      `requests for ${where}, which no service declares: such hosts are served on port 80, ` +
      `but no service uses HTTP on that port (VirtualService ${name})`,
    ]
    : [];
  const streams = traffic.streams.length > 0
    ? [
      `connections for ${where}, which no service declares: only the http routes of ` +
      `VirtualService ${name} are served`,
    ]
    : [];
  return {
    key: `VirtualService ${name}`,
    service: {
      ...EMPTY_SERVICE,
      name: name.slice(name.indexOf("/") + 1),
      namespace: namespaceOf(name),
      hosts,
      ports,
    },
    traffic: {
      ...traffic,
      streams: [],
      subsets: new Map(),
      unserved: [...traffic.unserved, ...unservedHttp, ...streams],
    },
  };
}

const EMPTY_SERVICE: Omit<Service, "name" | "namespace" | "hosts" | "ports"> = {
  addresses: [],
  location: "MESH_EXTERNAL",
  resolution: "STATIC",
  endpoints: [],
  exportTo: [],
  subjectAltNames: [],
  labels: {},
  annotations: {},
  aliases: [],
};

/** `ruleHosts` are all hosts of the VirtualService, and `hosts` those without a service. */
function portsFor(
  hosts: readonly string[],
  ruleHosts: readonly string[],
  services: ServiceLookup,
): readonly ServicePort[] {
  const ports = new Map<number, ServicePort>();
  if (services.hasHttpOn80) ports.set(DEFAULT_PORT.number, DEFAULT_PORT);
  const siblings = ruleHosts.filter((host) => !hosts.includes(host)).flatMap((host) =>
    host.startsWith("*") ? [...services.hosts()].filter((one) => covers(host, one)).sort() : [host]
  );
  const wildcards = hosts.flatMap((host) =>
    wildcardsOf(host).find((one) => services.portsOf(one) !== undefined) ?? []
  );
  for (const host of [...siblings, ...wildcards]) {
    for (const port of services.portsOf(host) ?? []) {
      if (mayCarryHttp(port)) ports.set(port.number, asHttp(port));
    }
  }
  return [...ports.values()].sort((a, b) => a.number - b.number);
}

/** Only the HTTP routes of a host without a service are served, so nothing is left to detect. */
function asHttp(port: ServicePort): ServicePort {
  return detectsProtocol(port) ? { ...port, protocol: "HTTP" } : port;
}

/** Whether any route leads to a known service. */
function routesToKnownService({ http }: Traffic, services: ServiceLookup): boolean {
  return http.some(({ to }) => to.some(({ host }) => services.hasClusters(host)));
}
