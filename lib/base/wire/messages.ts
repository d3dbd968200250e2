/**
 * TypeScript types and codecs for the protocol messages. In a decoded message, scalars, lists and
 * maps are always present, and nested messages only if they were sent. Any field may be omitted
 * when encoding (see {@link Partially}).
 */
import { codecOf, type MessageCodec } from "./message_codec.ts";
import type { ClientStatusRequest, ClientStatusResponse } from "./messages/client_status.ts";
import type {
  AggregateCluster,
  Cluster,
  ForwardProxyCluster,
  UpstreamHttpOptions,
} from "./messages/cluster.ts";
import type { NoSettings } from "./messages/common.ts";
import type {
  DeltaDiscoveryRequest,
  DeltaDiscoveryResponse,
  DiscoveryRequest,
  DiscoveryResponse,
} from "./messages/discovery.ts";
import type { ClusterLoadAssignment } from "./messages/endpoint.ts";
import type { HttpCors, HttpFault } from "./messages/http_filters.ts";
import type {
  FilterStateSetter,
  HttpConnectionManager,
  HttpForwardProxy,
  Listener,
  SniForwardProxy,
  TcpProxy,
} from "./messages/listener.ts";
import type {
  IncrementalMeshConfigRequest,
  IncrementalMeshConfigResponse,
  McpResource,
  MeshConfigRequest,
  MeshConfigResponse,
  RequestResources,
  Resources,
} from "./messages/mcp.ts";
import type {
  DestinationRule,
  ServiceEntry,
  VirtualService,
  WorkloadEntry,
} from "./messages/networking.ts";
import type { FilterConfig, PreviousPriorities, RouteConfiguration } from "./messages/route.ts";
import type { ProxyProtocolTransport, UpstreamTlsContext } from "./messages/tls.ts";

export type { MessageCodec, Partially } from "./message_codec.ts";
export type * from "./messages/client_status.ts";
export type * from "./messages/cluster.ts";
export type * from "./messages/common.ts";
export type * from "./messages/config_source.ts";
export type * from "./messages/discovery.ts";
export type * from "./messages/endpoint.ts";
export type * from "./messages/http_filters.ts";
export type * from "./messages/listener.ts";
export type * from "./messages/matcher.ts";
export type * from "./messages/mcp.ts";
export type * from "./messages/networking.ts";
export type * from "./messages/node.ts";
export type * from "./messages/route.ts";
export type * from "./messages/tls.ts";

export const mcpResourceCodec: MessageCodec<McpResource> = codecOf("istio.mcp.v1alpha1.Resource");
export const requestResourcesCodec: MessageCodec<RequestResources> = codecOf(
  "istio.mcp.v1alpha1.RequestResources",
);
export const resourcesCodec: MessageCodec<Resources> = codecOf("istio.mcp.v1alpha1.Resources");
export const meshConfigRequestCodec: MessageCodec<MeshConfigRequest> = codecOf(
  "istio.mcp.v1alpha1.MeshConfigRequest",
);
export const meshConfigResponseCodec: MessageCodec<MeshConfigResponse> = codecOf(
  "istio.mcp.v1alpha1.MeshConfigResponse",
);
export const incrementalMeshConfigRequestCodec: MessageCodec<IncrementalMeshConfigRequest> =
  codecOf("istio.mcp.v1alpha1.IncrementalMeshConfigRequest");
export const incrementalMeshConfigResponseCodec: MessageCodec<IncrementalMeshConfigResponse> =
  codecOf("istio.mcp.v1alpha1.IncrementalMeshConfigResponse");
export const discoveryRequestCodec: MessageCodec<DiscoveryRequest> = codecOf(
  "envoy.service.discovery.v3.DiscoveryRequest",
);
export const discoveryResponseCodec: MessageCodec<DiscoveryResponse> = codecOf(
  "envoy.service.discovery.v3.DiscoveryResponse",
);
export const deltaDiscoveryRequestCodec: MessageCodec<DeltaDiscoveryRequest> = codecOf(
  "envoy.service.discovery.v3.DeltaDiscoveryRequest",
);
export const deltaDiscoveryResponseCodec: MessageCodec<DeltaDiscoveryResponse> = codecOf(
  "envoy.service.discovery.v3.DeltaDiscoveryResponse",
);
export const serviceEntryCodec: MessageCodec<ServiceEntry> = codecOf(
  "istio.networking.v1alpha3.ServiceEntry",
);
export const workloadEntryCodec: MessageCodec<WorkloadEntry> = codecOf(
  "istio.networking.v1alpha3.WorkloadEntry",
);
export const virtualServiceCodec: MessageCodec<VirtualService> = codecOf(
  "istio.networking.v1alpha3.VirtualService",
);
export const destinationRuleCodec: MessageCodec<DestinationRule> = codecOf(
  "istio.networking.v1alpha3.DestinationRule",
);
export const clusterCodec: MessageCodec<Cluster> = codecOf(
  "envoy.config.cluster.v3.Cluster",
);
export const clusterLoadAssignmentCodec: MessageCodec<ClusterLoadAssignment> = codecOf(
  "envoy.config.endpoint.v3.ClusterLoadAssignment",
);
export const listenerCodec: MessageCodec<Listener> = codecOf(
  "envoy.config.listener.v3.Listener",
);
export const routeConfigurationCodec: MessageCodec<RouteConfiguration> = codecOf(
  "envoy.config.route.v3.RouteConfiguration",
);
export const httpConnectionManagerCodec: MessageCodec<HttpConnectionManager> = codecOf(
  "envoy.extensions.filters.network.http_connection_manager.v3.HttpConnectionManager",
);
export const tcpProxyCodec: MessageCodec<TcpProxy> = codecOf(
  "envoy.extensions.filters.network.tcp_proxy.v3.TcpProxy",
);
export const sniForwardProxyCodec: MessageCodec<SniForwardProxy> = codecOf(
  "envoy.extensions.filters.network.sni_dynamic_forward_proxy.v3.FilterConfig",
);
export const httpForwardProxyCodec: MessageCodec<HttpForwardProxy> = codecOf(
  "envoy.extensions.filters.http.dynamic_forward_proxy.v3.FilterConfig",
);
export const forwardProxyClusterCodec: MessageCodec<ForwardProxyCluster> = codecOf(
  "envoy.extensions.clusters.dynamic_forward_proxy.v3.ClusterConfig",
);
export const aggregateClusterCodec: MessageCodec<AggregateCluster> = codecOf(
  "envoy.extensions.clusters.aggregate.v3.ClusterConfig",
);
export const upstreamHttpOptionsCodec: MessageCodec<UpstreamHttpOptions> = codecOf(
  "envoy.extensions.upstreams.http.v3.HttpProtocolOptions",
);
export const upstreamTlsContextCodec: MessageCodec<UpstreamTlsContext> = codecOf(
  "envoy.extensions.transport_sockets.tls.v3.UpstreamTlsContext",
);
export const proxyProtocolCodec: MessageCodec<ProxyProtocolTransport> = codecOf(
  "envoy.extensions.transport_sockets.proxy_protocol.v3.ProxyProtocolUpstreamTransport",
);
/** The plaintext transport socket. */
export const rawBufferCodec: MessageCodec<NoSettings> = codecOf(
  "envoy.extensions.transport_sockets.raw_buffer.v3.RawBuffer",
);
export const httpFaultCodec: MessageCodec<HttpFault> = codecOf(
  "envoy.extensions.filters.http.fault.v3.HTTPFault",
);
export const httpCorsCodec: MessageCodec<HttpCors> = codecOf(
  "envoy.extensions.filters.http.cors.v3.CorsPolicy",
);
/** The HTTP filter that answers CORS preflight requests. */
export const corsCodec: MessageCodec<NoSettings> = codecOf(
  "envoy.extensions.filters.http.cors.v3.Cors",
);
export const clientStatusRequestCodec: MessageCodec<ClientStatusRequest> = codecOf(
  "envoy.service.status.v3.ClientStatusRequest",
);
export const clientStatusResponseCodec: MessageCodec<ClientStatusResponse> = codecOf(
  "envoy.service.status.v3.ClientStatusResponse",
);
/** The HTTP filter that forwards a request according to its route. */
export const routerCodec: MessageCodec<NoSettings> = codecOf(
  "envoy.extensions.filters.http.router.v3.Router",
);
/** The HTTP filter that translates gRPC-Web to gRPC. */
export const grpcWebCodec: MessageCodec<NoSettings> = codecOf(
  "envoy.extensions.filters.http.grpc_web.v3.GrpcWeb",
);
/** The listener filter that detects TLS and extracts the SNI. */
export const tlsInspectorCodec: MessageCodec<NoSettings> = codecOf(
  "envoy.extensions.filters.listener.tls_inspector.v3.TlsInspector",
);
/** The listener filter that detects HTTP. */
export const httpInspectorCodec: MessageCodec<NoSettings> = codecOf(
  "envoy.extensions.filters.listener.http_inspector.v3.HttpInspector",
);
/** The listener filter that restores the original destination of a redirected connection. */
export const originalDstCodec: MessageCodec<NoSettings> = codecOf(
  "envoy.extensions.filters.listener.original_dst.v3.OriginalDst",
);
/** The retry predicate that avoids endpoints that were already tried. */
export const previousHostsCodec: MessageCodec<NoSettings> = codecOf(
  "envoy.extensions.retry.host.previous_hosts.v3.PreviousHostsPredicate",
);
export const previousPrioritiesCodec: MessageCodec<PreviousPriorities> = codecOf(
  "envoy.extensions.retry.priority.previous_priorities.v3.PreviousPrioritiesConfig",
);
export const filterConfigCodec: MessageCodec<FilterConfig> = codecOf(
  "envoy.config.route.v3.FilterConfig",
);
export const filterStateSetterCodec: MessageCodec<FilterStateSetter> = codecOf(
  "envoy.extensions.filters.http.set_filter_state.v3.Config",
);
