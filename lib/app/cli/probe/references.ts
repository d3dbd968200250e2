/** Extracts references between xDS resources, which clients follow from one type to the next. */
import type { XdsTypeName } from "../../../base/model/xds_type.ts";
import {
  aggregateClusterCodec,
  clusterCodec,
  httpConnectionManagerCodec,
  listenerCodec,
  routeConfigurationCodec,
  tcpProxyCodec,
} from "../../../base/wire/messages.ts";
import type {
  Any,
  HttpConnectionManager,
  Listener,
  RouteConfiguration,
} from "../../../base/wire/messages.ts";

/** Referenced resource names by type. */
export type References = { readonly [Type in XdsTypeName]?: readonly string[] };

/** The part of a listener that a client reads: filter chains, or the API listener if proxyless. */
export type ListenerPart = "filter chains" | "api_listener";

/** Returns the references of a resource. Malformed resources and other types have none. */
export function referencesOf({ typeUrl, value }: Any, part: ListenerPart): References {
  try {
    switch (typeUrl) {
      case clusterCodec.typeUrl:
        return clusterReferences(value);
      case listenerCodec.typeUrl:
        return listenerReferences(listenerCodec.decode(value), part);
      case routeConfigurationCodec.typeUrl:
        return { Cluster: clustersOf(routeConfigurationCodec.decode(value)) };
      default:
        return {};
    }
  } catch {
    return {}; // The decoding error is reported when the resource is printed.
  }
}

function clusterReferences(bytes: Uint8Array): References {
  const { name, type, clusterType, edsClusterConfig } = clusterCodec.decode(bytes);
  if (type === "EDS") {
    const service = edsClusterConfig?.serviceName ?? "";
    return { ClusterLoadAssignment: [service === "" ? name : service] };
  }
  const config = clusterType?.typedConfig;
  if (config?.typeUrl !== aggregateClusterCodec.typeUrl) return {};
  return { Cluster: aggregateClusterCodec.decode(config.value).clusters };
}

function listenerReferences(listener: Listener, part: ListenerPart): References {
  const { apiListener, filterChains, defaultFilterChain } = listener;
  const chains = [
    ...filterChains,
    ...(defaultFilterChain === undefined ? [] : [defaultFilterChain]),
  ];
  const configs = part === "api_listener"
    ? [apiListener?.apiListener]
    : chains.flatMap(({ filters }) => filters.map(({ typedConfig }) => typedConfig));
  const all = configs.map(filterReferences);
  return {
    RouteConfiguration: all.flatMap(({ RouteConfiguration = [] }) => RouteConfiguration),
    Cluster: all.flatMap(({ Cluster = [] }) => Cluster),
  };
}

function filterReferences(config: Any | undefined): References {
  if (config?.typeUrl === httpConnectionManagerCodec.typeUrl) {
    return managerReferences(httpConnectionManagerCodec.decode(config.value));
  }
  if (config?.typeUrl !== tcpProxyCodec.typeUrl) return {};
  const { cluster, weightedClusters } = tcpProxyCodec.decode(config.value);
  const weighted = weightedClusters?.clusters.map(({ name }) => name) ?? [];
  return { Cluster: cluster === undefined ? weighted : [cluster] };
}

function managerReferences({ rds, routeConfig }: HttpConnectionManager): References {
  if (rds !== undefined) return { RouteConfiguration: [rds.routeConfigName] };
  return routeConfig === undefined ? {} : { Cluster: clustersOf(routeConfig) };
}

function clustersOf({ virtualHosts }: RouteConfiguration): string[] {
  return virtualHosts.flatMap(({ routes }) =>
    routes.flatMap(({ route }) => {
      const { cluster, weightedClusters } = route ?? {};
      return weightedClusters?.clusters.map(({ name }) => name) ??
        (cluster === undefined ? [] : [cluster]);
    })
  );
}
