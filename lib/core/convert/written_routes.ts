/** The routes of a VirtualService that a user has written in the same file as services. */
import type { Resource } from "../../base/model/resource.ts";
import type { ServiceOutline } from "../../base/model/service.ts";
import { cachedByIdentity } from "../../base/util/cached_by_identity.ts";
import type { Destination, VirtualService } from "../../base/wire/istio.ts";
import { mcpResourceCodec, virtualServiceCodec } from "../../base/wire/messages.ts";

export const ROUTE_TYPES = ["http", "tls", "tcp"] as const;

export type RouteType = (typeof ROUTE_TYPES)[number];

/** The fields that all three types of route have. */
export interface Route {
  readonly match: readonly { readonly port: number; readonly gateways: readonly string[] }[];
  readonly route: readonly { readonly destination?: Destination; readonly weight?: number }[];
  readonly delegate?: unknown;
}

/** A VirtualService of the file, as written. */
export interface Written {
  /** `namespace/name`. */
  readonly name: string;
  readonly namespace: string;
  readonly spec: VirtualService;
}

/** Returns the service that is the single destination of a route. */
export type TargetFinder = (route: Route, from: Written) => ServiceOutline | undefined;

export const writtenOf = cachedByIdentity(({ name, bytes }: Resource): Written => ({
  name,
  namespace: name.slice(0, name.indexOf("/")),
  spec: virtualServiceCodec.decode(mcpResourceCodec.decode(bytes).body!.value),
}));

export function isForMesh({ gateways }: { readonly gateways: readonly string[] }): boolean {
  return gateways.length === 0 || gateways.includes("mesh");
}

/** Whether a match can apply to what sidecars send to the port. */
export function isForPort(match: Route["match"][number], port: number): boolean {
  return isForMesh(match) && (match.port === 0 || match.port === port);
}

export function routesOf({ spec }: Written, type: RouteType): readonly Route[] {
  return spec[type];
}

/** The routes of one type in one VirtualService, by where they lead. */
export interface RouteGroups {
  readonly byService: ReadonlyMap<ServiceOutline | undefined, readonly Route[]>;
  /** A delegate may lead to any service. */
  readonly delegates: readonly Route[];
}

export type RouteGrouper = (from: Written, type: RouteType) => RouteGroups;

/** Groups each VirtualService once, because one may have a route for each of thousands of services. */
export function routeGrouper(targetOf: TargetFinder): RouteGrouper {
  const groupsOf = cachedByIdentity((from: Written) => {
    const group = (routes: readonly Route[]): RouteGroups => ({
      byService: Map.groupBy(routes, (route) => targetOf(route, from)),
      delegates: routes.filter(({ delegate }) => delegate !== undefined),
    });
    return { http: group(from.spec.http), tls: group(from.spec.tls), tcp: group(from.spec.tcp) };
  });
  return (from, type) => groupsOf(from)[type];
}

/** A route by which a gateway sends requests to a service. */
export interface GatewayRoute {
  readonly route: Route;
  readonly type: RouteType;
  /** The hosts of its VirtualService, in lower case. */
  readonly hosts: ReadonlySet<string>;
}

/** Returns the routes of gateways, by the service that they lead to. */
export function gatewayRoutes(
  all: readonly Written[],
  targetOf: TargetFinder,
): ReadonlyMap<ServiceOutline | undefined, readonly GatewayRoute[]> {
  const isGateway = (name: string): boolean => name !== "mesh";
  const isForGateway = ({ match }: Route): boolean =>
    match.length === 0 ||
    match.some(({ gateways }) => gateways.length === 0 || gateways.some(isGateway));
  const routes = all.filter(({ spec }) => spec.gateways.some(isGateway)).flatMap((from) => {
    const hosts = new Set(from.spec.hosts.map((host) => host.toLowerCase()));
    return ROUTE_TYPES.flatMap((type) =>
      routesOf(from, type).filter(isForGateway).map((route) => ({ route, type, hosts, from }))
    );
  });
  return Map.groupBy(routes, ({ route, from }) => targetOf(route, from));
}
