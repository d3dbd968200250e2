/**
 * Re-exports the generated types for `istio.networking.v1alpha3`.
 *
 * @module
 */
export type {
  ClientTLSSettings,
  ConnectionPoolSettings,
  CorsPolicy,
  Destination,
  DestinationRule,
  Headers,
  HTTPDirectResponse,
  HTTPFaultInjection,
  HTTPMatchRequest,
  HTTPMirrorPolicy,
  HTTPRedirect,
  HTTPRetry,
  HTTPRewrite,
  HTTPRoute,
  HTTPRouteDestination,
  L4MatchAttributes,
  LoadBalancerSettings,
  LocalityLoadBalancerSetting,
  OutlierDetection,
  RouteDestination,
  ServiceEntry,
  ServicePort as ServiceEntryPort,
  Sidecar,
  StringMatch,
  Subset,
  TCPRoute,
  TLSMatchAttributes,
  TLSRoute,
  TrafficPolicy,
  VirtualService,
  WorkloadEntry,
  WorkloadSelector,
} from "../../../proto/istio_messages.ts";
