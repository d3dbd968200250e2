/** Routes connections to TCP and TLS ports. */
import type { Service, ServicePort } from "../../model/service.ts";
import type { StreamRoute, Traffic, WeightedTarget } from "../served_service.ts";
import { covers } from "../rules/virtual_routes.ts";
import { protocolClass } from "./names.ts";

/** The SNI names of a TLS port, grouped by destination. */
export interface GroupedNames {
  readonly groups: readonly NameGroup[];
  /** Hosts of the VirtualService that none of its routes matches. */
  readonly unrouted: readonly string[];
}

/** SNI names that share the same destinations. */
export interface NameGroup {
  readonly hosts: readonly string[];
  readonly aliases: readonly string[];
  /** If empty, connections must not reach the service. If absent, they all go to the service. */
  readonly to?: readonly WeightedTarget[];
}

/**
 * Returns the targets for a TCP port, or for the first host of a TLS port. An empty result means
 * that connections must not reach the service. Undefined means that they all go to the service.
 */
export function streamTargets(
  { hosts: [host] }: Pick<Service, "hosts">,
  traffic: Traffic,
  port: ServicePort,
): readonly WeightedTarget[] | undefined {
  const routes = routesOfPort(traffic, port);
  if (protocolClass(port) !== "tls") return routes[0]?.to;
  if (routes.length === 0 || !hasRoutes(host!, traffic)) return undefined;
  return routes.find((route) => matchesHost(route, host!))?.to ?? [];
}

/**
 * Groups the SNI names of a TLS port by the first route that matches them. As in Istio, once a
 * VirtualService has a route for the port, its hosts that match no route are not served.
 */
export function nameGroups(
  { hosts, aliases }: Pick<Service, "hosts" | "aliases">,
  traffic: Traffic,
  port: ServicePort,
): GroupedNames {
  const routes = routesOfPort(traffic, port);
  if (routes.length === 0) return { groups: [{ hosts, aliases }], unrouted: [] };
  const whole = { hosts: hosts.filter((host) => !hasRoutes(host, traffic)), aliases: [] };
  const ruleKey = hosts.filter((host) => hasRoutes(host, traffic));
  const taken = new Set<string>();
  const groups = routes.map((route): NameGroup => {
    const names = ruleKey.flatMap((host) =>
      matchesHost(route, host) ? [host] : route.names!.filter((name) => covers(host, name))
    );
    const own = names.filter((name) => !taken.has(name));
    for (const name of own) taken.add(name);
    return { hosts: [...new Set(own)], aliases: [], to: route.to };
  });
  // Aliases follow the first host.
  const named = [whole, ...groups].filter((group) => group.hosts.length > 0)
    .map((group) => group.hosts.includes(hosts[0]!) ? { ...group, aliases } : group);
  return { groups: named, unrouted: ruleKey.filter((host) => !taken.has(host)) };
}

function routesOfPort({ streams }: Traffic, port: ServicePort): readonly StreamRoute[] {
  if (streams.length === 0) return streams;
  const kind = protocolClass(port) === "tls" ? "tls" : "tcp";
  return streams.filter((one) =>
    one.kind === kind && (one.port === undefined || one.port === port.number)
  );
}

/** Whether the VirtualService in effect applies to the host. */
function hasRoutes(host: string, { ruleKey }: Traffic): boolean {
  return ruleKey === undefined || ruleKey.some((one) => covers(one, host));
}

function matchesHost({ names }: StreamRoute, host: string): boolean {
  return names === undefined || names.some((name) => covers(name, host));
}
