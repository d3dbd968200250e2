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
  readonly route: readonly { readonly destination?: Destination }[];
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
