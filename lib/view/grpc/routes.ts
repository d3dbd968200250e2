/**
 * The RouteConfiguration of a port, as gRPC clients take it.
 *
 * @module
 */
import { formatHostPort } from "../../base/host_port.ts";
import type { Service, ServicePort } from "../../model/service.ts";
import {
  httpFaultCodec,
  type Partially,
  type Route,
  type RouteAction,
  type RouteConfiguration,
  type RouteHashPolicy,
} from "../../wire/messages.ts";
import type { HttpRoute } from "../served_service.ts";
import { FAULT_FILTER, faultOf } from "../shared/faults.ts";
import { hashHeader } from "./clusters.ts";
import { grpcRetries } from "./retries.ts";
import { clusterName, protocolClass } from "../shared/names.ts";
import { durationOf } from "../shared/durations.ts";
import { type PortRoute, type PortRoutes, portRoutes } from "../shared/routes.ts";
import { streamTargets } from "../shared/streams.ts";
import { type ClusterShare, clusterShares, type Directed } from "../shared/targets.ts";
import { grpcHttpRoutes } from "./matches.ts";

/** Routes of a port, and what could not be said in them. */
export interface GrpcRoutes {
  readonly message: Partially<RouteConfiguration>;
  /** Subsets, ports and hosts that traffic should go to and that are not there. */
  readonly missing: readonly string[];
  /** What these clients cannot tell calls apart by, each as a text for a person. */
  readonly unable: readonly string[];
}

/** Name of the RouteConfiguration of a port: `HOST:PORT`, with the service's first host. */
export function routesName({ hosts }: Service, port: number): string {
  return formatHostPort(hosts[0]!, port);
}

/**
 * Name of a cluster without endpoints, for calls that must fail: a route to a cluster that is not there
 * would keep clients from taking any of the routes, for 15 s.
 */
export function nowhere({ hosts }: Service, port: number): string {
  return clusterName(hosts[0]!, port, "(none)");
}

/**
 * The routes of a port. They are reached only by the listeners of this very service, so the virtual host
 * takes whatever domain the client asks for: that is the text it dialled, unless its program gave
 * the channel another authority.
 */
export function grpcRoutes(directed: Directed, port: ServicePort): GrpcRoutes {
  const name = routesName(directed.service, port.number);
  const made = protocolClass(port) === "http"
    ? httpRoutes(directed, port)
    : { ...tcpRoutes(directed, port), unable: [] };
  const routes = made.routes.map((route) => routeOf(directed.service, port, route));
  return {
    message: { name, virtualHosts: [{ name, domains: ["*"], routes }] },
    missing: made.missing,
    unable: made.unable,
  };
}

function httpRoutes(
  directed: Directed,
  port: ServicePort,
): PortRoutes & { readonly unable: readonly string[] } {
  const { traffic } = directed;
  const { http, unable } = grpcHttpRoutes(traffic.http.map(withoutTargetHeaders));
  // Where the rules let nothing through that could be a gRPC call, nothing may go through. (Without
  // any route grpc-java would say that its own policy is broken.)
  const wasOfPort = traffic.http.some((route) => isOfPort(route, port));
  if (wasOfPort && !http.some((route) => isOfPort(route, port))) {
    return {
      routes: [{ match: { prefix: "/" }, shares: [] }],
      missing: [],
      missingMirrors: [],
      unable,
    };
  }
  return { ...portRoutes({ ...directed, traffic: { ...traffic, http } }, port), unable };
}

/** What is changed of headers for one destination is not done, so it makes no other cluster. */
function withoutTargetHeaders(route: HttpRoute): HttpRoute {
  if (route.to.every(({ headers }) => headers === undefined)) return route;
  return { ...route, to: route.to.map(({ headers: _, ...target }) => target) };
}

function isOfPort(
  { matches }: Directed["traffic"]["http"][number],
  { number }: ServicePort,
): boolean {
  return matches.length === 0 ||
    matches.some(({ port }) => port === undefined || port === number);
}

/** To what is not HTTP by its protocol calls go as connections would. */
function tcpRoutes(directed: Directed, port: ServicePort): PortRoutes {
  const { traffic } = directed;
  const targets = streamTargets(directed.service, traffic, port);
  if (targets === undefined) {
    return portRoutes({ ...directed, traffic: { ...traffic, http: [] } }, port);
  }
  const { shares, missing } = clusterShares(directed, port, targets);
  return { routes: [{ match: { prefix: "/" }, shares }], missing, missingMirrors: [] };
}

function routeOf(
  service: Service,
  port: ServicePort,
  { match, shares, timeout, asks }: PortRoute,
): Partially<Route> {
  const [first, ...others] = shares;
  const to: Partially<RouteAction> = others.length === 0
    ? { cluster: first?.cluster ?? nowhere(service, port.number) }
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
    ...(asks?.retries === undefined ? {} : { retryPolicy: grpcRetries(asks.retries).policy }),
    ...(hashPolicy.length === 0 ? {} : { hashPolicy }),
  };
  const fault = asks?.fault && faultOf(asks.fault, () => {});
  return {
    match,
    route: { ...to, ...bound, ...more },
    ...(fault === undefined
      ? {}
      : { typedPerFilterConfig: { [FAULT_FILTER]: httpFaultCodec.pack(fault) } }),
  };
}

/** The headers that the clusters choose their endpoints by. */
function headerHashes(shares: readonly ClusterShare[]): Partially<RouteHashPolicy>[] {
  const names = shares.flatMap(({ policy }) => hashHeader(policy) ?? []);
  return [...new Set(names)].map((headerName) => ({ header: { headerName } }));
}

/** Whether some of the routes lead nowhere. */
export function leadsNowhere({ message }: GrpcRoutes, service: Service, port: number): boolean {
  const name = nowhere(service, port);
  return (message.virtualHosts ?? []).some(({ routes = [] }) =>
    routes.some(({ route }) => route?.cluster === name)
  );
}
