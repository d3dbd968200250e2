/**
 * Chooses the cluster and endpoints for Dubbo calls to a service.
 *
 * Dubbo reads only the cluster name from a route. Once it has subscribed to a cluster's endpoints,
 * it keeps applying their updates even after the route names another cluster. A service therefore
 * keeps one cluster, and its traffic rules change which endpoints that cluster holds.
 */
import type { Endpoint, ServicePort } from "../../../base/model/service.ts";
import { appliesToPort } from "../rules/combined_routes.ts";
import type {
  HttpMatch,
  HttpRoute,
  Traffic,
  ValueMatch,
  WeightedTarget,
} from "../served_service.ts";
import { clusterName, detectsProtocol, protocolClass } from "../shared/names.ts";
import { endpointsWith } from "../shared/served_parts.ts";
import { streamTargets } from "../shared/streams.ts";
import {
  type ClusterShare,
  clusterShares,
  defaultCluster,
  type MissingTarget,
  type RoutedService,
} from "../shared/targets.ts";
import { plural } from "../../../base/util/text.ts";
import { routeOrigin, virtualServiceOrigin } from "../rules/omission.ts";
import type { ViewIssue } from "../translator.ts";

export interface DubboDestination {
  readonly cluster: string;
  /** The endpoints of the service's own cluster for the port. */
  readonly endpoints: readonly Endpoint[];
  /** Destination hosts, ports and subsets that do not exist. */
  readonly missing: readonly MissingTarget[];
  /** Findings for the routing features that Dubbo ignores. */
  readonly findings: readonly ViewIssue[];
}

/** Returns the destination of calls to a port. */
export function dubboDestination(routed: RoutedService, port: ServicePort): DubboDestination {
  const { service, traffic } = routed;
  const route = catchAllRoute(routed, port);
  const to = route.to ?? [{ host: service.hosts[0]!, weight: 1 }];
  const { shares, missing } = clusterShares(routed, port, to);
  const findings = [...routeFindings(route, traffic)];
  const reportSplit = (message: string, field: string): void => {
    const origin = route.http === undefined
      ? virtualServiceOrigin(traffic, "tcp", field)
      : routeOrigin(route.http, traffic, field);
    findings.push({ rule: "view/dubbo-split", message, origin });
  };
  const { own, other } = partitionShares(routed, port, shares);
  const weight = own.reduce((sum, share) => sum + share.weight, 0);
  if (other !== undefined && other.weight > weight) {
    if (shares.length > 1) reportSplit(splitBetweenServices(shares, other), "route");
    return { cluster: other.cluster, endpoints: service.endpoints, missing, findings };
  }
  if (other !== undefined) reportSplit(splitBetweenServices(shares, undefined), "route");
  else if (own.length > 1) reportSplit(splitBetweenSubsets(own), "subset");
  const endpoints = endpointsOf(routed, own);
  return { cluster: defaultCluster(service, port), endpoints, missing, findings };
}

/** The parts of a route that matter to Dubbo. */
interface CatchAllRoute {
  /** Absent if there is no catch-all route. */
  readonly to?: readonly WeightedTarget[];
  /** Set if it is an HTTP route. */
  readonly http?: HttpRoute;
  /** The conditional routes that precede it. */
  readonly conditional: readonly HttpRoute[];
}

/**
 * Whether calls to the port follow HTTP routes. A port without a protocol may carry `tri` or
 * `dubbo`, so it follows its TCP routes if it has no HTTP routes.
 */
export function followsHttpRoutes({ http }: Traffic, port: ServicePort): boolean {
  return protocolClass(port) === "http" ||
    (detectsProtocol(port) && http.some((route) => appliesToPort(route, port.number)));
}

/** Returns the first catch-all route for the port. */
function catchAllRoute({ service, traffic }: RoutedService, port: ServicePort): CatchAllRoute {
  if (!followsHttpRoutes(traffic, port)) {
    const to = streamTargets(service, traffic, port);
    return { ...(to === undefined ? {} : { to }), conditional: [] };
  }
  const conditional: HttpRoute[] = [];
  for (const http of traffic.http) {
    const { matches, to } = http;
    const here = matches.filter((match) => match.port === undefined || match.port === port.number);
    if (here.length === 0 && matches.length > 0) continue;
    if (matches.length === 0 || here.some(matchesAll)) return { to, http, conditional };
    conditional.push(http);
  }
  return { conditional };
}

function matchesAll({ path, method, headers, without, queryParams }: HttpMatch): boolean {
  return matchesAnyPath(path) && method === undefined && Object.keys(headers).length === 0 &&
    without === undefined && queryParams === undefined;
}

function matchesAnyPath(path: ValueMatch | undefined): boolean {
  if (path === undefined || path.kind === "present") return true;
  if (path.kind === "regex") return path.value === ".*";
  return path.kind === "prefix" && "/".startsWith(path.value);
}

/** A share that goes to the service itself. */
interface OwnShare extends ClusterShare {
  /** Absent means all endpoints. */
  readonly subset?: string;
}

/** Separates the shares for this service and port from the largest share for any other cluster. */
function partitionShares(
  { service, traffic }: RoutedService,
  port: ServicePort,
  shares: readonly ClusterShare[],
): { readonly own: readonly OwnShare[]; readonly other: ClusterShare | undefined } {
  const whole = defaultCluster(service, port);
  const subsets = new Map(
    Array.from(
      traffic.subsets.keys(),
      (subset) => [clusterName(service.hosts[0]!, port.number, subset), subset],
    ),
  );
  const own: OwnShare[] = [];
  let other: ClusterShare | undefined;
  for (const share of shares) {
    const subset = subsets.get(share.cluster);
    if (share.cluster === whole) own.push(share);
    else if (subset !== undefined) own.push({ ...share, subset });
    else if (other === undefined || share.weight > other.weight) other = share;
  }
  return { own, other };
}

/** Returns the endpoints that belong to any of the shares, in their original order. */
function endpointsOf(
  { service, traffic }: RoutedService,
  own: readonly OwnShare[],
): readonly Endpoint[] {
  const { endpoints } = service;
  if (own.some(({ subset }) => subset === undefined)) return endpoints;
  const wanted = new Set(
    own.flatMap(({ subset }) => endpointsWith(endpoints, traffic.subsets.get(subset!)!)),
  );
  return endpoints.filter((endpoint) => wanted.has(endpoint));
}

function* routeFindings(
  { to, http, conditional }: CatchAllRoute,
  traffic: Traffic,
): Iterable<ViewIssue> {
  if (conditional.length > 0) {
    const rest = to === undefined
      ? "there is no catch-all route, so calls go to all endpoints"
      : "all calls use the catch-all route";
    yield {
      rule: "view/dubbo-match",
      message: `omitting ${plural(conditional.length, "conditional route")} because Dubbo cannot ` +
        `match calls on path, method or header: ${rest}`,
      origin: routeOrigin(conditional[0]!, traffic, "match", "method"),
    };
  }
  if (http?.timeout !== undefined) {
    yield {
      rule: "view/dubbo-timeout",
      message: "the route timeout is ignored; set `timeout` on the application's references",
      origin: routeOrigin(http, traffic, "timeout"),
    };
  }
}

function splitBetweenSubsets(own: readonly OwnShare[]): string {
  const names = own.map(({ subset }) =>
    subset === undefined ? "all endpoints" : `subset ${subset}`
  );
  const weights = own.map(({ weight }) => weight).join(":");
  return `traffic is not split ${weights} between ${
    names.join(" and ")
  }: their endpoints all get ` +
    "an equal share of calls; control the split with the number of endpoints, or " +
    "call through an Envoy sidecar";
}

function splitBetweenServices(
  shares: readonly ClusterShare[],
  chosen: ClusterShare | undefined,
): string {
  const where = chosen === undefined
    ? "its own endpoints, which have"
    : `${chosen.cluster}, which has`;
  const weights = shares.map(({ cluster, weight }) => `${weight} to ${cluster}`).join(", ");
  return `traffic is not split (${weights}): all calls go to ${where} the largest share; ` +
    "call through an Envoy sidecar to split traffic";
}
