/**
 * Converts a service's traffic settings to Istio objects: one DestinationRule per host for subsets
 * and the traffic policy, and VirtualServices for weights, timeouts and retries. The output is
 * deterministic.
 */
import { generatedNames, type RoutedHosts, routedHosts } from "../../base/model/generated_names.ts";
import { servesTlsAsTcp } from "../../base/model/primary.ts";
import type { Endpoint, RuleInput, ServicePort } from "../../base/model/service.ts";
import type {
  DestinationRule,
  Partially,
  RouteDestination,
  VirtualService,
} from "../../base/wire/messages.ts";
import { toRouteLimits } from "./calls.ts";
import { moveRoutes } from "./cluster_move.ts";
import { isHttp, isTcp, isTls } from "./rules/protocols.ts";
import { switchTargets, TOTAL_WEIGHT } from "./switch_route.ts";
import { toTrafficPolicy } from "./traffic_policy.ts";
import { covers } from "../../base/model/wildcard.ts";

/** A rule and its name without the namespace. */
export interface NamedRule<Message> {
  readonly name: string;
  readonly message: Partially<Message>;
}

/**
 * Returns one DestinationRule per host, or none if there are no subsets and no traffic policy.
 * `endpoints` are the endpoints served to the mesh.
 */
export function toDestinationRules(
  service: RuleInput,
  endpoints: readonly Endpoint[],
): readonly NamedRule<DestinationRule>[] {
  const { hosts, subsets = {} } = service;
  const names = Object.keys(subsets).sort();
  // A further name is that of a moving service's machines, which are converted as a service too.
  return generatedNames(service).DestinationRule.slice(0, hosts.length).flatMap((name, index) => {
    const host = hosts[index]!;
    const trafficPolicy = toTrafficPolicy(service, endpoints, host);
    if (names.length === 0 && trafficPolicy === undefined) return [];
    const message = {
      host,
      ...(trafficPolicy === undefined ? {} : { trafficPolicy }),
      subsets: names.map((subset) => ({ name: subset, labels: subsets[subset]! })),
      exportTo: ruleExportOf(service),
    };
    return [{ name, message }];
  });
}

/** Returns the VirtualServices that the traffic keys ask for; none if no port is routable. */
export function toVirtualServices(service: RuleInput): readonly NamedRule<VirtualService>[] {
  return routedHosts(service).flatMap((routed) => {
    const message = toVirtualService(service, routed);
    return message === undefined ? [] : [{ name: routed.name, message }];
  });
}

function toVirtualService(
  service: RuleInput,
  routed: RoutedHosts,
): Partially<VirtualService> | undefined {
  const { split, primary, ports, toCluster } = service;
  const hosts = distinctHosts(routed.hosts);
  if (toCluster !== undefined) {
    return { hosts, ...moveRoutes(service, toCluster), exportTo: exportToOf(service) };
  }
  const host = routed.destination;
  const targets = split === undefined ? [{ destination: { host } }] : toDestinations(host, split);
  const connections = primary ? switchTargets<Partially<RouteDestination>>(targets[0]!) : targets;
  const routesAll = split !== undefined || primary;
  const routable = routesAll ? ports : ports.filter(({ protocol }) => isHttp(protocol));
  const { http, tls, tcp } = groupPortsByRouteType(routable);
  if (http.length + tls.length + tcp.length === 0) return undefined;
  const hasSeveralPorts = ports.length > 1;
  const httpRoutes = http.map(({ number: port }) => ({
    ...(hasSeveralPorts && { match: [{ port }] }),
    route: targetsOnPort(targets, port, hasSeveralPorts),
    ...toRouteLimits(service),
  }));
  // The `tls` routes stay for a directly served Envoy, which reads the service and not its entry.
  const passedOn = servesTlsAsTcp(service) ? [...tcp, ...tls] : tcp;
  const tcpRoutes = passedOn.map(({ number: port }) => ({
    match: [{ port }],
    route: targetsOnPort(connections, port, hasSeveralPorts),
  }));
  const tlsRoutes = tls.map(({ number: port }) => ({
    match: [{ port, sniHosts: hosts }],
    route: targetsOnPort(connections, port, hasSeveralPorts),
  }));
  return {
    hosts,
    ...(http.length > 0 && { http: httpRoutes }),
    ...(passedOn.length > 0 && { tcp: tcpRoutes }),
    ...(tls.length > 0 && { tls: tlsRoutes }),
    exportTo: exportToOf(service),
  };
}

/**
 * Returns the destinations of the route for one port. Istio's analyzer requires them to name the
 * port if their service has several: https://istio.io/latest/docs/reference/config/analysis/ist0112/
 */
export function targetsOnPort(
  targets: readonly Partially<RouteDestination>[],
  number: number,
  hasSeveralPorts: boolean,
): readonly Partially<RouteDestination>[] {
  if (!hasSeveralPorts) return targets;
  return targets.map((one) => ({ ...one, destination: { ...one.destination, port: { number } } }));
}

/** Groups ports by Istio route type. UDP ports are omitted because Istio does not route them. */
export function groupPortsByRouteType(
  ports: readonly ServicePort[],
): Readonly<Record<"http" | "tls" | "tcp", readonly ServicePort[]>> {
  const isPlain = (protocol: string) => protocol === "" || (isTcp(protocol) && !isTls(protocol));
  return {
    http: ports.filter(({ protocol }) => isHttp(protocol)),
    tls: ports.filter(({ protocol }) => isTls(protocol)),
    tcp: ports.filter(({ protocol }) => isPlain(protocol)),
  };
}

/** Returns the positive weights by subset name, scaled to total 100 if that needs no rounding. */
export function scaledWeights(
  split: Readonly<Record<string, number>>,
): readonly (readonly [subset: string, weight: number])[] {
  const shares = Object.keys(split).sort().map((name) => [name, split[name]!] as const)
    .filter(([, weight]) => weight > 0);
  const sum = shares.reduce((total, [, weight]) => total + weight, 0);
  const scaled = shares.map(([name, weight]) => [name, weight * TOTAL_WEIGHT / sum] as const);
  return scaled.every(([, weight]) => Number.isInteger(weight)) ? scaled : shares;
}

function toDestinations(
  host: string,
  split: Readonly<Record<string, number>>,
): Partially<RouteDestination>[] {
  return scaledWeights(split).map(([subset, weight]) => ({
    destination: { host, subset },
    weight,
  }));
}

/** Removes hosts that a wildcard in the list covers, because Istio rejects duplicate hosts. */
function distinctHosts(hosts: readonly string[]): readonly string[] {
  return hosts.filter((host) =>
    !hosts.some((other) =>
      other !== host && other.startsWith("*") && covers(other.toLowerCase(), host.toLowerCase())
    )
  );
}

/**
 * Returns the service's `exportTo` with `~` replaced by `.`. Only a ServiceEntry may use `~`, and
 * rules for a hidden service affect no other namespace.
 */
export function exportToOf({ exportTo }: Pick<RuleInput, "exportTo">): readonly string[] {
  return exportTo.map((entry) => entry === "~" ? "." : entry);
}

/**
 * A DestinationRule shows no service to anyone, and a caller that sees the service without it would
 * send plaintext. So it does not follow the mesh's default unless the file asks for that. Istio also
 * merges it with a user's rule only if `exportTo` is equal as written, and those rules say `*`.
 */
function ruleExportOf(service: RuleInput): readonly string[] {
  return service.publicRules ? ["*"] : exportToOf(service);
}
