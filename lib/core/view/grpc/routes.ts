/** Builds the RouteConfiguration of a port for gRPC clients. */
import { formatHostPort } from "../../../base/util/host_port.ts";
import type { Service, ServicePort } from "../../../base/model/service.ts";
import {
  httpFaultCodec,
  type Partially,
  type Route,
  type RouteAction,
  type RouteConfiguration,
  type RouteHashPolicy,
} from "../../../base/wire/messages.ts";
import type { HttpRoute } from "../served_service.ts";
import { appliesToPort } from "../rules/combined_routes.ts";
import { FAULT_FILTER, faultOf } from "../shared/faults.ts";
import { hashHeader } from "./clusters.ts";
import { grpcRetries } from "./retries.ts";
import { clusterName, mayCarryHttp } from "../shared/names.ts";
import { durationOf } from "../../../base/wire/duration.ts";
import { type PortRoute, type PortRoutes, portRoutes } from "../shared/routes.ts";
import { streamTargets } from "../shared/streams.ts";
import {
  type ClusterShare,
  clusterShares,
  type MissingTarget,
  type RoutedService,
} from "../shared/targets.ts";
import { grpcHttpRoutes } from "./matches.ts";
import type { Omission } from "../rules/omission.ts";

/** The routes of a port and the problems found while building them. */
export interface GrpcRoutes {
  readonly message: Partially<RouteConfiguration>;
  /** Destination hosts, ports and subsets that do not exist. */
  readonly missing: readonly MissingTarget[];
  /** The conditions that gRPC clients cannot evaluate. */
  readonly unsupported: readonly Omission[];
}

/** Returns the RouteConfiguration name for a port: `HOST:PORT`, using the service's first host. */
export function routesName({ hosts }: Service, port: number): string {
  return formatHostPort(hosts[0]!, port);
}

/**
 * Returns the name of an empty cluster for calls that must fail. A route to a nonexistent cluster
 * would make clients wait 15 s before using any route.
 */
export function emptyClusterName({ hosts }: Service, port: number): string {
  return clusterName(hosts[0]!, port, "(none)");
}

/**
 * Builds the routes of a port. Only this service's listeners refer to them, so the virtual host
 * accepts any domain. The domain is the dialled name, unless the application overrides the
 * channel's authority.
 */
export function grpcRoutes(routed: RoutedService, port: ServicePort): GrpcRoutes {
  const name = routesName(routed.service, port.number);
  const built = mayCarryHttp(port)
    ? httpRoutes(routed, port)
    : { ...tcpRoutes(routed, port), unsupported: [] };
  const routes = built.routes.map((route) => routeOf(routed.service, port, route));
  return {
    message: { name, virtualHosts: [{ name, domains: ["*"], routes }] },
    missing: built.missing,
    unsupported: built.unsupported,
  };
}

function httpRoutes(
  routed: RoutedService,
  port: ServicePort,
): PortRoutes & { readonly unsupported: readonly Omission[] } {
  const { traffic } = routed;
  const { http, unsupported } = grpcHttpRoutes(
    traffic.http.map(withoutTargetHeaders),
    traffic.virtualService,
  );
  // If no route for the port can match a gRPC call, all calls must fail. An explicit route is
  // needed, because grpc-java reports an empty route list as a failure of its own policy.
  const hadRoute = traffic.http.some((route) => appliesToPort(route, port.number));
  if (hadRoute && !http.some((route) => appliesToPort(route, port.number))) {
    return {
      routes: [{ match: { prefix: "/" }, shares: [] }],
      missing: [],
      missingMirrors: [],
      unsupported,
    };
  }
  return { ...portRoutes({ ...routed, traffic: { ...traffic, http } }, port), unsupported };
}

/** Drops per-destination header changes. They are unsupported and would list a cluster twice. */
function withoutTargetHeaders(route: HttpRoute): HttpRoute {
  if (route.to.every(({ headers }) => headers === undefined)) return route;
  return { ...route, to: route.to.map(({ headers: _, ...target }) => target) };
}

/** Routes calls to a non-HTTP port by its TCP or TLS routes. */
function tcpRoutes(routed: RoutedService, port: ServicePort): PortRoutes {
  const { traffic } = routed;
  const targets = streamTargets(routed.service, traffic, port);
  if (targets === undefined) {
    return portRoutes({ ...routed, traffic: { ...traffic, http: [] } }, port);
  }
  const { shares, missing } = clusterShares(routed, port, targets);
  return { routes: [{ match: { prefix: "/" }, shares }], missing, missingMirrors: [] };
}

function routeOf(
  service: Service,
  port: ServicePort,
  { match, shares, timeout, features }: PortRoute,
): Partially<Route> {
  const [first, ...others] = shares;
  const to: Partially<RouteAction> = others.length === 0
    ? { cluster: first?.cluster ?? emptyClusterName(service, port.number) }
    : {
      weightedClusters: {
        clusters: shares.map(({ cluster, weight }) => ({
          name: cluster,
          weight: { value: weight },
        })),
      },
    };
  // gRPC clients do not read RouteAction.timeout.
  const bound = timeout === undefined
    ? {}
    : { maxStreamDuration: { maxStreamDuration: durationOf(timeout) } };
  const hashPolicy = headerHashes(shares);
  const more: Partially<RouteAction> = {
    ...(features?.retries === undefined
      ? {}
      : { retryPolicy: grpcRetries(features.retries).policy }),
    ...(hashPolicy.length === 0 ? {} : { hashPolicy }),
  };
  const fault = features?.fault && faultOf(features.fault, () => {});
  return {
    match,
    route: { ...to, ...bound, ...more },
    ...(fault === undefined
      ? {}
      : { typedPerFilterConfig: { [FAULT_FILTER]: httpFaultCodec.pack(fault) } }),
  };
}

/** Returns a hash policy for each header that the clusters hash on. */
function headerHashes(shares: readonly ClusterShare[]): Partially<RouteHashPolicy>[] {
  const names = shares.flatMap(({ policy }) => hashHeader(policy) ?? []);
  return [...new Set(names)].map((headerName) => ({ header: { headerName } }));
}

/** Whether any route uses the empty cluster. */
export function usesEmptyCluster({ message }: GrpcRoutes, service: Service, port: number): boolean {
  const name = emptyClusterName(service, port);
  return (message.virtualHosts ?? []).some(({ routes = [] }) =>
    routes.some(({ route }) => route?.cluster === name)
  );
}
