/**
 * An Envoy that gets the routes, clusters and endpoints of port 80 from istiod, as a sidecar does.
 * Its listener is static, so that it needs no redirection.
 *
 * @module
 */
import { Envoy } from "../lib/envoy.ts";
import { controlPlane, type JsonObject } from "../lib/envoy_bootstrap.ts";

const ADS = { ads: {}, resource_api_version: "V3" };

export function startProxy(istiod: string, port: number): Promise<Envoy> {
  const manager = filter("network.http_connection_manager.v3.HttpConnectionManager", {
    stat_prefix: "http",
    rds: { route_config_name: "80", config_source: ADS },
    http_filters: [filter("http.router.v3.Router")],
  });
  const listener = {
    address: { socket_address: { address: "127.0.0.1", port_value: port } },
    filter_chains: [{ filters: [manager] }],
  };
  const metadata = {
    NAMESPACE: "shop",
    CLUSTER_ID: "Kubernetes",
    ISTIO_VERSION: "1.31.0",
    DISABLE_HBONE_SEND: "true",
  };
  const id = "sidecar~10.244.0.21~client-1.shop~shop.svc.cluster.local";
  return Envoy.run({
    node: { id, cluster: "client", metadata },
    dynamic_resources: {
      cds_config: ADS,
      ads_config: {
        api_type: "DELTA_GRPC",
        transport_api_version: "V3",
        grpc_services: [{ envoy_grpc: { cluster_name: "pinnace" } }],
      },
    },
    static_resources: { clusters: [controlPlane(istiod)], listeners: [listener] },
  }, "warn");
}

function filter(type: string, fields: JsonObject = {}): JsonObject {
  const url = `type.googleapis.com/envoy.extensions.filters.${type}`;
  return { name: type, typed_config: { "@type": url, ...fields } };
}
