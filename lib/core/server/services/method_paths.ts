/** HTTP/2 paths of the xDS and MCP gRPC methods. */
import type { XdsType } from "../../../base/model/xds_type.ts";
import type { AdsVariant } from "../../protocol/xds/ads_client.ts";

const ADS = "/envoy.service.discovery.v3.AggregatedDiscoveryService";

export const ADS_PATHS: Readonly<Record<AdsVariant, string>> = {
  sotw: `${ADS}/StreamAggregatedResources`,
  delta: `${ADS}/DeltaAggregatedResources`,
};

/** The streaming method of MCP's ResourceSource service. */
export const RESOURCE_SOURCE_PATH = "/istio.mcp.v1alpha1.ResourceSource/EstablishResourceStream";

/** Returns the method paths of the discovery service for a single xDS type. */
export function xdsPaths(
  { service, method }: XdsType,
): Readonly<Record<"stream" | "delta" | "fetch", string>> {
  return {
    stream: `/${service}/Stream${method}`,
    delta: `/${service}/Delta${method}`,
    fetch: `/${service}/Fetch${method}`,
  };
}

/** The streaming method of MCP's ResourceSink service. */
export const RESOURCE_SINK_PATH = "/istio.mcp.v1alpha1.ResourceSink/EstablishResourceStream";
