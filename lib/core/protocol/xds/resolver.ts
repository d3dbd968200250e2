/**
 * Resolves xDS type URLs by client kind. Every client can request Istio kinds. Envoy, gRPC and
 * Dubbo clients also get the xDS types of a client view, each with its own protocol rules.
 */
import { MCP_RESOURCE_TYPE_URL, MESH_CONFIG_TYPE_URL } from "../../../base/model/kind.ts";
import type { Resource } from "../../../base/model/resource.ts";
import type { ClientKind } from "../../../base/model/settings.ts";
import {
  XDS_TYPES,
  type XdsType,
  xdsType,
  xdsTypeByUrl,
  type XdsTypeName,
} from "../../../base/model/xds_type.ts";
import { Collection } from "../../snapshot/collection.ts";
import { quote } from "../quote.ts";
import { type Resolution, type Resolver, type ServedType, typeUrlResolver } from "../resolve.ts";

/** The client kinds that are served a view. */
type ViewKind = Exclude<ClientKind, "istio">;

/** Resources that a view does not contain. Most are workarounds for Dubbo's xDS client. */
export interface DubboWorkarounds {
  /** Returns an empty resource for an unknown name. Without one, Dubbo retries forever. */
  empty(type: XdsTypeName, name: string): Resource;
  /**
   * Returns the route configuration to send for a second or later subscription, counting earlier
   * streams. It must differ from the previous response, or the client hangs.
   */
  makeDistinct(routes: Resource, subscriptionNumber: number): Resource;
}

/** Creates the resolver for one stream. `kind` is called on the first request for each type. */
export type XdsResolvers = (kind: () => ClientKind) => Resolver;

/** Returns a factory of per-stream resolvers that share empty collections and their diffs. */
export function xdsResolvers(dubbo: DubboWorkarounds): XdsResolvers {
  const byKind = tables(dubbo);
  const istio = typeUrlResolver();
  let streams = 0;
  return (kind) => {
    const earlierSubscriptions = SUBSCRIPTIONS_PER_STREAM * streams++;
    return {
      resolve(typeUrl) {
        const resolution = resolve(typeUrl, kind(), istio, byKind);
        if (resolution.kind !== "served" || resolution.type.makeDistinct === undefined) {
          return resolution;
        }
        return { kind: "served", type: { ...resolution.type, earlierSubscriptions } };
      },
    };
  };
}

/**
 * The subscription numbers reserved for each stream. Dubbo's routes must also differ across streams,
 * because it may reconnect between two responses.
 */
const SUBSCRIPTIONS_PER_STREAM = 3;

const RUNTIME_TYPE_URL = "type.googleapis.com/envoy.service.runtime.v3.Runtime";
const SECRET_TYPE_URL = "type.googleapis.com/envoy.extensions.transport_sockets.tls.v3.Secret";

/** The served types of each client kind, by type URL. */
type Tables = Readonly<Record<ViewKind, ReadonlyMap<string, ServedType>>>;

function tables(dubbo: DubboWorkarounds): Tables {
  const all = XDS_TYPES.map((type) => [type, Collection.empty(type.typeUrl)] as const);
  const table = (kind: ViewKind) =>
    new Map(
      all.map(([type, empty]) => [type.typeUrl, served(type, kind, empty, dubbo)] as const),
    );
  // An empty layer is encoded like empty routes: its name is field 1. No secret is valid when empty.
  const standIn = (name: string): Resource => dubbo.empty("RouteConfiguration", name);
  const envoy = table("envoy")
    .set(RUNTIME_TYPE_URL, { ...withoutResources(RUNTIME_TYPE_URL), standIn })
    .set(SECRET_TYPE_URL, withoutResources(SECRET_TYPE_URL));
  return { envoy, grpc: table("grpc"), dubbo: table("dubbo") };
}

/** An Envoy's bootstrap may ask for such a type over ADS, where a refusal would end all types. */
function withoutResources(typeUrl: string): ServedType {
  const empty = Collection.empty(typeUrl);
  const rules = { wildcard: false, complete: false, isForeign: true, priority: XDS_TYPES.length };
  return { collection: () => empty, empty, ...rules };
}

function resolve(
  typeUrl: string,
  kind: ClientKind,
  istio: Resolver,
  tables: Tables,
): Resolution {
  if (kind === "istio") {
    return xdsTypeByUrl(typeUrl) === undefined
      ? istio.resolve(typeUrl)
      : { kind: "unsupported", message: unsupportedForIstio(typeUrl) };
  }
  const type = tables[kind].get(typeUrl);
  if (type !== undefined) return { kind: "served", type };
  const resolution = istio.resolve(typeUrl);
  if (resolution.kind === "served") return resolution;
  return { kind: "unsupported", message: unsupported(typeUrl, kind) };
}

function served(
  { name, wildcard, typeUrl }: XdsType,
  kind: ViewKind,
  empty: Collection,
  dubbo: DubboWorkarounds,
): ServedType {
  const emptyOf = (wanted: string) => dubbo.empty(name, wanted);
  return {
    xds: name,
    // Undefined in a view built for another client kind.
    collection: (snapshot) => snapshot.collections.get(name),
    empty,
    wildcard: wildcard && kind !== "grpc", // gRPC clients always subscribe by name
    complete: wildcard,
    sparse: name === "ClusterLoadAssignment" && kind !== "dubbo",
    priority: XDS_TYPES.findIndex((type) => type.typeUrl === typeUrl),
    ...(name === "Cluster" ? { renews: xdsType("ClusterLoadAssignment").typeUrl } : {}),
    ...(wildcard ? {} : kind === "dubbo" ? { fallback: emptyOf } : { standIn: emptyOf }),
    ...(kind === "dubbo" && name === "RouteConfiguration"
      ? { makeDistinct: (routes: Resource, number: number) => dubbo.makeDistinct(routes, number) }
      : {}),
  };
}

function unsupportedForIstio(typeUrl: string): string {
  return `type URL ${quote(typeUrl)} is not served on this stream, which is treated as istiod ` +
    "because its node has GENERATOR=api, a `peers` rule has `as: istio`, or it requested an " +
    "Istio type first; istiod is served only Istio types. To get clusters, endpoints, " +
    "listeners and routes, add a `peers` rule with `as: envoy`, `as: grpc` or `as: dubbo` " +
    "and remove GENERATOR=api from the node";
}

function unsupported(typeUrl: string, kind: ViewKind): string {
  const xds = XDS_TYPES.map((type) => `${type.typeUrl} (${type.shortName})`).join(", ");
  const supported = `this client is treated as ${kind}; supported types: ${xds}, ` +
    `Istio types (wrapped in ${MCP_RESOURCE_TYPE_URL}) and ${MESH_CONFIG_TYPE_URL} (always empty)`;
  if (typeUrl === "") return `type_url is required; ${supported}`;
  return `type URL ${quote(typeUrl)} is not served here; ${supported}`;
}
