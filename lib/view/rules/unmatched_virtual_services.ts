/**
 * Finds VirtualService hosts that have no service. As in Istio, their HTTP routes are served on
 * port 80 if any service uses HTTP on that port. A host that matches a wildcard service is also
 * served on that service's HTTP ports, where it takes precedence over the wildcard.
 *
 * @module
 */
import type { Service, ServicePort } from "../../model/service.ts";
import { namespaceOf, wildcardsOf } from "./host_rule_index.ts";
import type { Traffic } from "../served_service.ts";
import { protocolClass } from "../shared/names.ts";
import type { TrafficRules } from "./traffic_rules.ts";

/** A VirtualService with hosts that no service has. */
export interface UnmatchedVirtualService {
  /** `VirtualService namespace/name`, which cannot collide with a service key. */
  readonly key: string;
  /**
   * A service without endpoints that holds the unmatched hosts and the ports they are served on.
   */
  readonly service: Service;
  readonly traffic: Traffic;
}

/** Looks up services by host. */
export interface Homes {
  /** Returns the hosts of all services. */
  hosts(): Iterable<string>;
  /** Returns the service that owns the host. */
  at(host: string): Service | undefined;
  /** Whether any service has HTTP on port 80. */
  readonly usual: boolean;
}

export interface StraysOptions {
  readonly rules: TrafficRules;
  readonly homes: Homes;
  /** The clients' namespace. If absent, only objects exported to all namespaces apply. */
  readonly client?: string;
  /** The cluster's service domain. Its services may exist without being known to Pinnace. */
  readonly domain: string;
}

/** The default port for hosts that have no service. */
const USUAL_PORT: ServicePort = { name: "http", number: 80, protocol: "HTTP" };

/** Whether the service uses HTTP on port 80. */
export function hasUsualPort({ ports }: Service): boolean {
  return ports.some((port) => port.number === USUAL_PORT.number && protocolClass(port) === "http");
}

/** Returns each VirtualService that has hosts without a service once, in no particular order. */
export function straysOf(options: StraysOptions): readonly UnmatchedVirtualService[] {
  const { rules, client = "" } = options;
  const lost = [...rules.ruledHosts()].filter((host) => isLost(host, options.homes));
  const byRule = Map.groupBy(lost, (host) => {
    const { virtualService, ruled = [] } = rules.of({ hosts: [host], namespace: client });
    // If the rule that names the host does not apply, a wildcard rule must not take its place. The
    // wildcard is served as a host of its own.
    return ruled.includes(host) ? virtualService : undefined;
  });
  return [...byRule].flatMap(([name, hosts]) =>
    name === undefined ? [] : [
      strayOf(name, hosts.sort(), options),
    ]
  ).filter((stray) => stray !== undefined);
}

/** Whether no service has the host or, for a wildcard, any host that it matches. */
function isLost(host: string, homes: Homes): boolean {
  if (homes.at(host) !== undefined) return false;
  if (!host.startsWith("*")) return true;
  const end = host.slice(1);
  for (const one of homes.hosts()) if (one.endsWith(end)) return false;
  return true;
}

function strayOf(
  name: string,
  hosts: readonly string[],
  options: StraysOptions,
): UnmatchedVirtualService | undefined {
  const { rules, homes, client = "" } = options;
  const traffic = rules.of({ hosts, namespace: client });
  const wanted = portsFor(hosts, homes);
  const ports = wanted.filter((port) => leads(traffic, port));
  // Skip VirtualServices that involve only in-cluster services.
  if (hosts.every((host) => host.endsWith(`.${options.domain}`)) && !leadsHere(traffic, homes)) {
    return undefined;
  }
  const where = hosts.join(", ");
  const nowhere = traffic.http.length > 0 && wanted.length === 0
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
      ...NOTHING,
      name: name.slice(name.indexOf("/") + 1),
      namespace: namespaceOf(name),
      hosts,
      ports,
    },
    traffic: {
      ...traffic,
      streams: [],
      subsets: new Map(),
      unserved: [...traffic.unserved, ...nowhere, ...streams],
    },
  };
}

const NOTHING: Omit<Service, "name" | "namespace" | "hosts" | "ports"> = {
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

function portsFor(hosts: readonly string[], homes: Homes): readonly ServicePort[] {
  const ports = new Map<number, ServicePort>();
  if (homes.usual) ports.set(USUAL_PORT.number, USUAL_PORT);
  for (const host of hosts) {
    const wide = wildcardsOf(host).map((one) => homes.at(one)).find((one) => one !== undefined);
    for (const port of wide?.ports ?? []) {
      if (protocolClass(port) === "http") ports.set(port.number, port);
    }
  }
  return [...ports.values()].sort((a, b) => a.number - b.number);
}

/** Whether any route applies to the port. */
function leads({ http }: Traffic, { number }: ServicePort): boolean {
  return http.some(({ matches }) =>
    matches.length === 0 || matches.some(({ port }) => port === undefined || port === number)
  );
}

/** Whether any route leads to a known service. */
function leadsHere({ http }: Traffic, homes: Homes): boolean {
  return http.some(({ to }) => to.some(({ host }) => homes.at(host) !== undefined));
}
