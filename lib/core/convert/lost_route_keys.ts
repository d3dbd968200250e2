/**
 * A user's own VirtualService replaces the one that a service's keys would generate. This warns if it
 * leaves out a port, some requests or a namespace, where those keys then have no effect.
 */
import { audienceOf, isVisibleTo } from "../../base/model/audience.ts";
import type { Finding } from "../../base/model/finding.ts";
import type { ServiceOutline, ServicePort } from "../../base/model/service.ts";
import {
  needsHttp,
  pathOfKey,
  TRAFFIC_KEYS,
  type TrafficKey,
  trafficKeysOf,
} from "../../base/model/traffic_keys.ts";
import { coveringHosts } from "./analysis/visibility_index.ts";
import { type RuleInfo, toFinding } from "./rules/rule.ts";
import { groupPortsByRouteType } from "./traffic.ts";
import { leavesRequests } from "./unmatched_requests.ts";
import {
  type GatewayRoute,
  isForPort,
  type Route,
  ROUTE_TYPES,
  type RouteGrouper,
  routesOf,
  type RouteType,
  type Written,
} from "./written_routes.ts";

export const KEYS_LOST_RULE: RuleInfo = { id: "pinnace/route-keys-lost", severity: "warning" };

interface Loss {
  readonly key: TrafficKey;
  /** Completes "does not apply". */
  readonly where: string;
  /** Continues the message with what else happens to those requests. */
  readonly outcome?: string;
  readonly hint: string;
}

/** The routes of all VirtualServices in a file. */
export interface FileRoutes {
  readonly groupsOf: RouteGrouper;
  readonly ofGateways: ReadonlyMap<ServiceOutline | undefined, readonly GatewayRoute[]>;
}

/** One host of a service, and the VirtualServices that route it for sidecars. */
interface RoutedHost extends FileRoutes {
  readonly service: ServiceOutline;
  readonly host: string;
  readonly rules: readonly Written[];
}

/** Warns of the first host whose VirtualServices leave out what the generated one would have done. */
export function lostKeyWarning(
  service: ServiceOutline,
  rulesByHost: ReadonlyMap<string, readonly Written[]>,
  file: FileRoutes,
): Finding | undefined {
  for (const [host, rules] of rulesByHost) {
    const loss = lossOf({ ...file, service, host, rules });
    if (loss === undefined) continue;
    const { key, where, outcome = "", hint } = loss;
    const message = `\`${key}\` does not apply ${where}, because VirtualService ` +
      `${rules[0]!.name} replaces the generated one for ${host}${outcome}`;
    const subject = `${service.namespace}/${service.name}`;
    return toFinding(KEYS_LOST_RULE, subject, [], { path: pathOfKey(key), message, hint });
  }
  return undefined;
}

function lossOf(routed: RoutedHost): Loss | undefined {
  const { service, host, rules } = routed;
  const keys = trafficKeysOf(service, "VirtualService");
  const ports = groupPortsByRouteType(service.ports);
  const unmatched = ports.http.find(({ number }) => leavesRequests(rules, number));
  const httpKey = keys.find((key) => typesOf(key).includes("http"));
  if (unmatched !== undefined && httpKey !== undefined) {
    return unmatchedLoss(routed, httpKey, unmatched);
  }
  for (const key of keys) {
    for (const type of typesOf(key)) {
      const port = ports[type].find((one) => !keepsKey(routed, key, type, one));
      if (port === undefined) continue;
      const hint = leadsElsewhere(routed, type, port)
        ? "if its route leads to an egress gateway, put the gateway's route in this file, with " +
          `\`${routeTo(host)}\`; otherwise remove \`${key}\``
        : `add a route under \`${type}\` for that port, with \`${routeTo(host)}\`, ` +
          `or remove \`${key}\``;
      return { key, where: `to port ${port.number}`, hint };
    }
  }
  const missed = missedNamespace(service, rules);
  if (missed === undefined) return undefined;
  const hint = "give that VirtualService the service's `exportTo`";
  return { key: keys[0]!, where: `in ${missed}`, hint };
}

function unmatchedLoss(routed: RoutedHost, key: TrafficKey, port: ServicePort): Loss {
  // A route to the service itself would skip the gateway.
  const route = passesGateway(routed, key, "http", port)
    ? ", and leads to the gateway"
    : `: \`${routeTo(routed.host)}\``;
  return {
    key,
    where: `to every request on port ${port.number}`,
    outcome: "; its routes match only some requests, and other requests get 404",
    hint: `end its \`http\` list with a route that has no \`match\`${route}`,
  };
}

function routeTo(host: string): string {
  return `route: [{ destination: { host: ${host.startsWith("*") ? `"${host}"` : host} } }]`;
}

function typesOf(key: TrafficKey): readonly RouteType[] {
  if (needsHttp(key)) return ["http"];
  return TRAFFIC_KEYS[key].skipsHttp ? ["tls", "tcp"] : ROUTE_TYPES;
}

/** Whether the key applies to a route that leads to the service. */
function follows(key: TrafficKey, { route }: Route): boolean {
  return key !== "split" || route[0]!.destination!.subset === "";
}

function keepsKey(
  routed: RoutedHost,
  key: TrafficKey,
  type: RouteType,
  port: ServicePort,
): boolean {
  const routes = routed.rules.flatMap((from) => {
    const { byService, delegates } = routed.groupsOf(from, type);
    const own = byService.get(routed.service) ?? [];
    return [...own.filter((route) => follows(key, route)), ...delegates];
  });
  return routes.some((route) => appliesTo(route, port)) || passesGateway(routed, key, type, port);
}

/**
 * Whether the port's requests go to a gateway, which takes them on to the service with the key. The
 * two legs often differ in port and type, so those are not compared.
 */
function passesGateway(
  routed: RoutedHost,
  key: TrafficKey,
  type: RouteType,
  port: ServicePort,
): boolean {
  const patterns = [...coveringHosts(routed.host.toLowerCase())];
  const isSecondLeg = ({ route, type, hosts }: GatewayRoute): boolean =>
    typesOf(key).includes(type) && follows(key, route) && patterns.some((one) => hosts.has(one));
  const ofGateways = routed.ofGateways.get(routed.service) ?? [];
  return ofGateways.some(isSecondLeg) && leadsElsewhere(routed, type, port);
}

function leadsElsewhere(
  { service, rules }: RoutedHost,
  type: RouteType,
  port: ServicePort,
): boolean {
  const own = service.hosts.map((host) => host.toLowerCase());
  const leaves = ({ route }: Route): boolean =>
    route.length > 0 &&
    route.every(({ destination }) => !own.includes(destination?.host.toLowerCase() ?? ""));
  return rules.some((from) =>
    routesOf(from, type).some((route) => appliesTo(route, port) && leaves(route))
  );
}

function appliesTo({ match }: Route, { number }: ServicePort): boolean {
  return match.length === 0 || match.some((one) => isForPort(one, number));
}

/** Describes the namespaces that see the service, but none of the rules. */
function missedNamespace(service: ServiceOutline, rules: readonly Written[]): string | undefined {
  const exports = rules.map(({ namespace, spec }) => ({ namespace, exportTo: spec.exportTo }));
  if (exports.some((one) => audienceOf(one) === "*")) return undefined;
  const audience = audienceOf(service);
  if (audience === "*") return "other namespaces";
  const missed = audience.find((viewer) => !exports.some((one) => isVisibleTo(one, viewer)));
  return missed === undefined ? undefined : `namespace ${missed}`;
}
