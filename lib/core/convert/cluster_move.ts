/**
 * Expands a service with `toCluster`. Istio gives a host to the Kubernetes Service of its name as
 * soon as that exists. So the machines get a second entry under a derived host, and a route divides
 * the traffic between the two hosts.
 */
import { allocateAddress, AUTO_RANGE, isPlainTcp } from "../../base/model/auto_address.ts";
import {
  machinesHost,
  machinesName,
  outsidePortName,
  TO_CLUSTER_ANNOTATION,
} from "../../base/model/cluster_move.ts";
import type { RuleInput, Service } from "../../base/model/service.ts";
import type { Partially, RouteDestination, VirtualService } from "../../base/wire/messages.ts";
import { toRouteLimits } from "./calls.ts";
import { TOTAL_WEIGHT } from "./switch_route.ts";

/** Returns a service for each entry that `service` generates, that of its own host first. */
export function entryServicesOf(service: Service): readonly Service[] {
  const { toCluster, ...plain } = service;
  if (toCluster === undefined) return [service];
  const annotations = { ...plain.annotations, [TO_CLUSTER_ANNOTATION]: String(toCluster) };
  // When the key is added or removed, this entry has all the traffic. At 0 it must not change.
  const own = toCluster === 0 ? service : withoutEffectOnPods(plain);
  return [{ ...own, annotations }, machinesOf(plain)];
}

/**
 * The entry keeps its endpoints, so that its host works while there is no Service. But Istio adds
 * them to the Service's port of the same name, and a Kubernetes name has no capital letter.
 */
function withoutEffectOnPods({ trafficPolicy: _, ...service }: Service): Service {
  const names = new Map(service.ports.map(({ name, number }) => [name, outsidePortName(number)]));
  const renamed = (ports: Readonly<Record<string, number>>): Record<string, number> =>
    Object.fromEntries(Object.entries(ports).map(([name, to]) => [names.get(name) ?? name, to]));
  return {
    ...service,
    ports: service.ports.map((port) => ({ ...port, name: names.get(port.name)! })),
    endpoints: service.endpoints.map((one) => ({ ...one, ports: renamed(one.ports) })),
  };
}

function machinesOf(service: Service): Service {
  const { name, namespace, hosts, ports } = service;
  const host = machinesHost(hosts[0]!);
  // Nobody dials this address, but without one the entry would capture its TCP ports.
  const addresses = ports.some(isPlainTcp) ? [allocateAddress(AUTO_RANGE, namespace, host)] : [];
  return { ...service, name: machinesName(name), hosts: [host], addresses, aliases: [] };
}

/** Divides the traffic of `target`, which leads to the service's own host. */
export function moveTargets<One extends Partially<RouteDestination>>(
  target: One,
  toCluster: number,
): One[] {
  const host = machinesHost(target.destination!.host!.toLowerCase());
  return [
    { ...target, destination: { ...target.destination, host }, weight: TOTAL_WEIGHT - toCluster },
    { ...target, weight: toCluster },
  ].filter(({ weight }) => weight > 0);
}

/**
 * Returns the routes of the service's host. Once the Service exists, its name for a port decides
 * which type of route applies, so each port has both. Its further ports match neither.
 */
export function moveRoutes(service: RuleInput, toCluster: number): Partially<VirtualService> {
  const host = service.hosts[0]!;
  const routes = service.ports.map(({ number }) => ({
    match: [{ port: number }],
    route: moveTargets({ destination: { host, port: { number } } }, toCluster),
  }));
  return { http: routes.map((route) => ({ ...route, ...toRouteLimits(service) })), tcp: routes };
}
