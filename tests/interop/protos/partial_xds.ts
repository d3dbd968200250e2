/**
 * The Envoy types for which Pinnace defines only the fields that it sets or reads.
 *
 * @module
 */

const FILTERS = "envoy.extensions.filters";

const SOCKETS = "envoy.extensions.transport_sockets";

/** The partial types used for route policies and DestinationRules. */
const PARTIAL_POLICIES: readonly string[] = [
  "envoy.config.route.v3.RedirectAction",
  "envoy.config.route.v3.RouteAction.RequestMirrorPolicy",
  "envoy.config.route.v3.RouteAction.HashPolicy",
  "envoy.config.route.v3.RouteAction.HashPolicy.Header",
  "envoy.config.core.v3.HeaderValueOption",
  "envoy.config.core.v3.HeaderValue",
  "envoy.config.core.v3.RuntimeFractionalPercent",
  "envoy.config.core.v3.HttpProtocolOptions",
  "envoy.config.core.v3.KeepaliveSettings",
  "envoy.config.core.v3.ProxyProtocolConfig",
  "envoy.config.cluster.v3.Cluster.RingHashLbConfig",
  "envoy.config.cluster.v3.Cluster.LeastRequestLbConfig",
  "envoy.config.cluster.v3.UpstreamConnectionOptions",
  "envoy.extensions.upstreams.http.v3.HttpProtocolOptions.UseDownstreamHttpConfig",
  "envoy.type.v3.HashPolicy",
  `${FILTERS}.common.fault.v3.FaultDelay`,
  `${FILTERS}.http.fault.v3.FaultAbort`,
  `${FILTERS}.http.fault.v3.HTTPFault`,
  `${FILTERS}.http.cors.v3.CorsPolicy`,
  `${SOCKETS}.tls.v3.TlsCertificate`,
  `${SOCKETS}.proxy_protocol.v3.ProxyProtocolUpstreamTransport`,
];

/** The policy types that are sent in an Any. */
const PARTLY_CODED_POLICIES: readonly string[] = [
  `${FILTERS}.http.fault.v3.HTTPFault`,
  `${FILTERS}.http.cors.v3.Cors`,
  `${FILTERS}.http.cors.v3.CorsPolicy`,
  `${SOCKETS}.raw_buffer.v3.RawBuffer`,
  `${SOCKETS}.proxy_protocol.v3.ProxyProtocolUpstreamTransport`,
];

/** All partially defined types. */
export const PARTIAL_XDS: readonly string[] = [
  "envoy.config.cluster.v3.CircuitBreakers",
  "envoy.config.cluster.v3.CircuitBreakers.Thresholds",
  "envoy.config.cluster.v3.Cluster",
  "envoy.config.cluster.v3.Cluster.CommonLbConfig",
  "envoy.config.cluster.v3.Cluster.OriginalDstLbConfig",
  "envoy.config.cluster.v3.OutlierDetection",
  "envoy.config.core.v3.ConfigSource",
  "envoy.config.core.v3.DataSource",
  "envoy.config.core.v3.Http1ProtocolOptions",
  "envoy.config.core.v3.Http2ProtocolOptions",
  "envoy.config.core.v3.UpstreamHttpProtocolOptions",
  "envoy.config.endpoint.v3.ClusterLoadAssignment",
  "envoy.config.endpoint.v3.Endpoint",
  "envoy.config.endpoint.v3.LbEndpoint",
  "envoy.config.endpoint.v3.LocalityLbEndpoints",
  "envoy.config.listener.v3.Filter",
  "envoy.config.listener.v3.FilterChain",
  "envoy.config.listener.v3.FilterChainMatch",
  "envoy.config.listener.v3.Listener",
  "envoy.config.listener.v3.ListenerFilter",
  "envoy.config.route.v3.DirectResponseAction",
  "envoy.config.route.v3.HeaderMatcher",
  "envoy.config.route.v3.RetryPolicy",
  "envoy.config.route.v3.Route",
  "envoy.config.route.v3.RouteAction",
  "envoy.config.route.v3.RouteConfiguration",
  "envoy.config.route.v3.RouteMatch",
  "envoy.config.route.v3.VirtualHost",
  "envoy.config.route.v3.WeightedCluster",
  "envoy.config.route.v3.WeightedCluster.ClusterWeight",
  "envoy.extensions.clusters.dynamic_forward_proxy.v3.ClusterConfig",
  "envoy.extensions.common.dynamic_forward_proxy.v3.DnsCacheConfig",
  `${FILTERS}.http.dynamic_forward_proxy.v3.FilterConfig`,
  "envoy.config.core.v3.SubstitutionFormatString",
  "envoy.config.route.v3.FilterConfig",
  `${FILTERS}.common.set_filter_state.v3.FilterStateValue`,
  `${FILTERS}.http.set_filter_state.v3.Config`,
  `${FILTERS}.http.router.v3.Router`,
  `${FILTERS}.listener.tls_inspector.v3.TlsInspector`,
  `${FILTERS}.network.http_connection_manager.v3.HttpConnectionManager`,
  `${FILTERS}.network.http_connection_manager.v3.HttpConnectionManager.UpgradeConfig`,
  `${FILTERS}.network.http_connection_manager.v3.HttpFilter`,
  `${FILTERS}.network.sni_dynamic_forward_proxy.v3.FilterConfig`,
  `${FILTERS}.network.tcp_proxy.v3.TcpProxy`,
  `${FILTERS}.network.tcp_proxy.v3.TcpProxy.WeightedCluster.ClusterWeight`,
  "envoy.extensions.transport_sockets.tls.v3.CertificateValidationContext",
  "envoy.extensions.transport_sockets.tls.v3.CommonTlsContext",
  "envoy.extensions.transport_sockets.tls.v3.SubjectAltNameMatcher",
  "envoy.extensions.transport_sockets.tls.v3.UpstreamTlsContext",
  "envoy.extensions.upstreams.http.v3.HttpProtocolOptions",
  "envoy.extensions.upstreams.http.v3.HttpProtocolOptions.ExplicitHttpConfig",
  "envoy.service.status.v3.ClientConfig",
  "envoy.type.matcher.v3.StringMatcher",
  ...PARTIAL_POLICIES,
];

/** The types that are sent as top-level messages or in an Any. */
export const PARTLY_CODED_XDS: readonly string[] = [
  "envoy.config.cluster.v3.Cluster",
  "envoy.config.endpoint.v3.ClusterLoadAssignment",
  "envoy.config.listener.v3.Listener",
  "envoy.config.route.v3.FilterConfig",
  "envoy.config.route.v3.RouteConfiguration",
  `${FILTERS}.network.http_connection_manager.v3.HttpConnectionManager`,
  `${FILTERS}.network.tcp_proxy.v3.TcpProxy`,
  `${FILTERS}.network.sni_dynamic_forward_proxy.v3.FilterConfig`,
  `${FILTERS}.http.dynamic_forward_proxy.v3.FilterConfig`,
  `${FILTERS}.http.set_filter_state.v3.Config`,
  `${FILTERS}.http.router.v3.Router`,
  `${FILTERS}.http.grpc_web.v3.GrpcWeb`,
  `${FILTERS}.listener.tls_inspector.v3.TlsInspector`,
  `${FILTERS}.listener.http_inspector.v3.HttpInspector`,
  `${FILTERS}.listener.original_dst.v3.OriginalDst`,
  "envoy.extensions.clusters.aggregate.v3.ClusterConfig",
  "envoy.extensions.clusters.dynamic_forward_proxy.v3.ClusterConfig",
  "envoy.extensions.retry.host.previous_hosts.v3.PreviousHostsPredicate",
  "envoy.extensions.retry.priority.previous_priorities.v3.PreviousPrioritiesConfig",
  "envoy.extensions.transport_sockets.tls.v3.UpstreamTlsContext",
  "envoy.extensions.upstreams.http.v3.HttpProtocolOptions",
  "envoy.service.status.v3.ClientStatusRequest",
  "envoy.service.status.v3.ClientStatusResponse",
  ...PARTLY_CODED_POLICIES,
];
