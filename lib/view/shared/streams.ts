/**
 * Where connections to ports that are not HTTP go.
 *
 * @module
 */
import type { Service, ServicePort } from "../../model/service.ts";
import type { StreamRoute, Traffic, WeightedTarget } from "../served_service.ts";
import { covers } from "../rules/virtual_routes.ts";
import { protocolClass } from "./names.ts";

/** The names of a TLS port. */
export interface GroupedNames {
  readonly groups: readonly NameGroup[];
  /** Hosts that the rules are for and that no route of theirs is for. */
  readonly unrouted: readonly string[];
}

/** Server names of a TLS port whose connections go alike. */
export interface NameGroup {
  readonly hosts: readonly string[];
  readonly aliases: readonly string[];
  /** Empty: such connections are not to reach the service. Absent: all goes to the service. */
  readonly to?: readonly WeightedTarget[];
}

/**
 * Targets of connections to a port that is not HTTP, of TLS those for the first host; none where they
 * are not to reach the service. Undefined: all goes to the service.
 */
export function streamTargets(
  { hosts: [host] }: Pick<Service, "hosts">,
  traffic: Traffic,
  port: ServicePort,
): readonly WeightedTarget[] | undefined {
  const routes = routesOfPort(traffic, port);
  if (protocolClass(port) !== "tls") return routes[0]?.to;
  if (routes.length === 0 || !isRuled(host!, traffic)) return undefined;
  return routes.find((route) => isFor(route, host!))?.to ?? [];
}

/**
 * The names of a TLS port by where they go; the first route that is for a name counts. As in Istio, once
 * the rules have a route for the port, names that they are for and that no route is for go nowhere.
 */
export function nameGroups(
  { hosts, aliases }: Pick<Service, "hosts" | "aliases">,
  traffic: Traffic,
  port: ServicePort,
): GroupedNames {
  const routes = routesOfPort(traffic, port);
  if (routes.length === 0) return { groups: [{ hosts, aliases }], unrouted: [] };
  const whole = { hosts: hosts.filter((host) => !isRuled(host, traffic)), aliases: [] };
  const ruled = hosts.filter((host) => isRuled(host, traffic));
  const taken = new Set<string>();
  const groups = routes.map((route): NameGroup => {
    const names = ruled.flatMap((host) =>
      isFor(route, host) ? [host] : route.names!.filter((name) => covers(host, name))
    );
    const own = names.filter((name) => !taken.has(name));
    for (const name of own) taken.add(name);
    return { hosts: [...new Set(own)], aliases: [], to: route.to };
  });
  // Aliases lead where the first host does.
  const named = [whole, ...groups].filter((group) => group.hosts.length > 0)
    .map((group) => group.hosts.includes(hosts[0]!) ? { ...group, aliases } : group);
  return { groups: named, unrouted: ruled.filter((host) => !taken.has(host)) };
}

function routesOfPort({ streams }: Traffic, port: ServicePort): readonly StreamRoute[] {
  if (streams.length === 0) return streams;
  const kind = protocolClass(port) === "tls" ? "tls" : "tcp";
  return streams.filter((one) =>
    one.kind === kind && (one.port === undefined || one.port === port.number)
  );
}

/** Whether the rules that are followed are for this host. */
function isRuled(host: string, { ruled }: Traffic): boolean {
  return ruled === undefined || ruled.some((one) => covers(one, host));
}

function isFor({ names }: StreamRoute, host: string): boolean {
  return names === undefined || names.some((name) => covers(name, host));
}
