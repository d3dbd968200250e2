/**
 * The single table of xDS types served to Envoy and proxyless clients, with their names, push order
 * and per-type gRPC services.
 */

/** The message name of an xDS type. Client views key their collections by it. */
export type XdsTypeName = "Cluster" | "ClusterLoadAssignment" | "Listener" | "RouteConfiguration";

export interface XdsType {
  readonly name: XdsTypeName;
  /** The `type_url` of requests and resources. */
  readonly typeUrl: string;
  /** The abbreviation used in logs and output. */
  readonly shortName: "CDS" | "EDS" | "LDS" | "RDS";
  /** Full name of the gRPC service that serves only this type. */
  readonly service: string;
  /** That service's method suffix, as in `StreamClusters`, `DeltaClusters` and `FetchClusters`. */
  readonly method: string;
  /**
   * Whether a request without names subscribes to all resources, and a resource missing from a
   * response is deleted. See https://www.envoyproxy.io/docs/envoy/latest/api-docs/xds_protocol.
   */
  readonly wildcard: boolean;
}

/** Every xDS type, in push order: CDS, EDS, LDS, RDS. */
export const XDS_TYPES: readonly XdsType[] = [
  {
    name: "Cluster",
    typeUrl: "type.googleapis.com/envoy.config.cluster.v3.Cluster",
    shortName: "CDS",
    service: "envoy.service.cluster.v3.ClusterDiscoveryService",
    method: "Clusters",
    wildcard: true,
  },
  {
    name: "ClusterLoadAssignment",
    typeUrl: "type.googleapis.com/envoy.config.endpoint.v3.ClusterLoadAssignment",
    shortName: "EDS",
    service: "envoy.service.endpoint.v3.EndpointDiscoveryService",
    method: "Endpoints",
    wildcard: false,
  },
  {
    name: "Listener",
    typeUrl: "type.googleapis.com/envoy.config.listener.v3.Listener",
    shortName: "LDS",
    service: "envoy.service.listener.v3.ListenerDiscoveryService",
    method: "Listeners",
    wildcard: true,
  },
  {
    name: "RouteConfiguration",
    typeUrl: "type.googleapis.com/envoy.config.route.v3.RouteConfiguration",
    shortName: "RDS",
    service: "envoy.service.route.v3.RouteDiscoveryService",
    method: "Routes",
    wildcard: false,
  },
];

const byTypeUrl = new Map(XDS_TYPES.map((type) => [type.typeUrl, type]));
const byName = new Map(XDS_TYPES.map((type) => [type.name, type]));

export function xdsTypeByUrl(typeUrl: string): XdsType | undefined {
  return byTypeUrl.get(typeUrl);
}

export function xdsType(name: XdsTypeName): XdsType {
  return byName.get(name)!;
}
