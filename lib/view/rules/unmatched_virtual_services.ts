/**
 * Hosts that VirtualServices are for and that no service has. As in Istio, their HTTP routes are served
 * on port 80, if any service has HTTP there; a host that falls under the wildcard of a service is served
 * on the HTTP ports of that service as well, before the wildcard.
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
  /** `VirtualService namespace/name`: the key of no service. */
  readonly key: string;
  /** Its hosts that no service has, and the ports on which they are served. No endpoints. */
  readonly service: Service;
  readonly traffic: Traffic;
}

/** The services there are, by their hosts. */
export interface Homes {
  /** Every host that a service has. */
  hosts(): Iterable<string>;
  /** The service that keeps the host. */
  at(host: string): Service | undefined;
  /** Whether any service has HTTP on port 80. */
  readonly usual: boolean;
}

/** What finds strays. */
export interface StraysOptions {
  readonly rules: TrafficRules;
  readonly homes: Homes;
  /** The clients' namespace; absent: they say none, so that what is exported to all counts. */
  readonly client?: string;
  /** Domain of the cluster's services, of which nothing need be known here. */
  readonly domain: string;
}

/** The port of hosts without a service. */
const USUAL_PORT: ServicePort = { name: "http", number: 80, protocol: "HTTP" };

/** Whether the service has HTTP on the port of hosts without a service. */
export function hasUsualPort({ ports }: Service): boolean {
  return ports.some((port) => port.number === USUAL_PORT.number && protocolClass(port) === "http");
}

/** The VirtualServices with hosts that no service has, each once, in no order. */
export function straysOf(options: StraysOptions): readonly UnmatchedVirtualService[] {
  const { rules, client = "" } = options;
  const lost = [...rules.ruledHosts()].filter((host) => isLost(host, options.homes));
  const byRule = Map.groupBy(lost, (host) => {
    const { virtualService, ruled = [] } = rules.of({ hosts: [host], namespace: client });
    // Where who names it does not count, a wildcard does not take its place: that has a host of its own.
    return ruled.includes(host) ? virtualService : undefined;
  });
  return [...byRule].flatMap(([name, hosts]) =>
    name === undefined ? [] : [
      strayOf(name, hosts.sort(), options),
    ]
  ).filter((stray) => stray !== undefined);
}

/** Whether no service has it; of a wildcard, whether none falls under it either. */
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
  // What is of the cluster alone is none of our business.
  if (hosts.every((host) => host.endsWith(`.${options.domain}`)) && !leadsHere(traffic, homes)) {
    return undefined;
  }
  const where = hosts.join(", ");
  const nowhere = traffic.http.length > 0 && wanted.length === 0
    ? [
      `requests for ${where}, which no service has: such hosts are served on port 80, and no ` +
      `service has HTTP there (VirtualService ${name})`,
    ]
    : [];
  const streams = traffic.streams.length > 0
    ? [
      `connections for ${where}, which no service has: of VirtualService ${name} the http routes ` +
      "alone are served",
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

/** Whether any route is for the port. */
function leads({ http }: Traffic, { number }: ServicePort): boolean {
  return http.some(({ matches }) =>
    matches.length === 0 || matches.some(({ port }) => port === undefined || port === number)
  );
}

/** Whether any route leads to a service that is there. */
function leadsHere({ http }: Traffic, homes: Homes): boolean {
  return http.some(({ to }) => to.some(({ host }) => homes.at(host) !== undefined));
}
