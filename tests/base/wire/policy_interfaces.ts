/**
 * Lists the fields of the Envoy interfaces for route and DestinationRule policies. The compiler
 * rejects missing and extra keys.
 *
 * @module
 */
import type * as messages from "../../../lib/base/wire/messages.ts";

type Keys<T> = Record<keyof Required<T>, true>;
type Fields = Readonly<Record<string, true>>;

function keys<T>(of: Keys<T>): Fields {
  return of;
}

/** A message whose fields Pinnace never sets. */
const NONE: Fields = {};

const ROUTE = "envoy.config.route.v3";
const CLUSTER = "envoy.config.cluster.v3.Cluster";
const CORE = "envoy.config.core.v3";
const FILTERS = "envoy.extensions.filters";
const SOCKETS = "envoy.extensions.transport_sockets";

/** Keyed by full message name. */
export const POLICY_INTERFACES: Readonly<Record<string, Fields>> = {
  [`${ROUTE}.RedirectAction`]: keys<messages.RedirectAction>({
    schemeRedirect: true,
    hostRedirect: true,
    portRedirect: true,
    pathRedirect: true,
    prefixRewrite: true,
    responseCode: true,
  }),
  [`${ROUTE}.QueryParameterMatcher`]: keys<messages.QueryParameterMatcher>({
    name: true,
    stringMatch: true,
    presentMatch: true,
  }),
  [`${ROUTE}.RetryPolicy.RetryBackOff`]: keys<messages.RetryBackOff>({
    baseInterval: true,
    maxInterval: true,
  }),
  [`${ROUTE}.RouteAction.RequestMirrorPolicy`]: keys<messages.RequestMirrorPolicy>({
    cluster: true,
    runtimeFraction: true,
    traceSampled: true,
    disableShadowHostSuffixAppend: true,
  }),
  [`${ROUTE}.RouteAction.HashPolicy`]: keys<messages.RouteHashPolicy>({
    header: true,
    cookie: true,
    connectionProperties: true,
    queryParameter: true,
  }),
  [`${ROUTE}.RouteAction.HashPolicy.Cookie`]: keys<messages.HashCookie>({
    name: true,
    ttl: true,
    path: true,
    attributes: true,
  }),
  "envoy.type.matcher.v3.RegexMatchAndSubstitute": keys<messages.RegexSubstitute>({
    pattern: true,
    substitution: true,
  }),
  [`${CORE}.HeaderValueOption`]: keys<messages.HeaderValueOption>({
    header: true,
    appendAction: true,
  }),
  [`${CORE}.HeaderValue`]: keys<messages.HeaderValue>({ key: true, value: true }),
  [`${CORE}.RuntimeFractionalPercent`]: keys<messages.RuntimeFraction>({ defaultValue: true }),
  [`${CORE}.RuntimeDouble`]: keys<messages.RuntimeDouble>({ defaultValue: true, runtimeKey: true }),
  [`${CORE}.TcpKeepalive`]: keys<messages.TcpKeepalive>({
    keepaliveProbes: true,
    keepaliveTime: true,
    keepaliveInterval: true,
  }),
  [`${CORE}.HttpProtocolOptions`]: keys<messages.CommonHttpOptions>({
    idleTimeout: true,
    maxConnectionDuration: true,
    maxRequestsPerConnection: true,
  }),
  [`${CORE}.Http2ProtocolOptions`]: keys<messages.Http2Options>({
    maxConcurrentStreams: true,
    connectionKeepalive: true,
  }),
  [`${CORE}.KeepaliveSettings`]: keys<messages.Http2Keepalive>({ interval: true, timeout: true }),
  "envoy.extensions.upstreams.http.v3.HttpProtocolOptions.UseDownstreamHttpConfig": keys<
    messages.HttpVersions
  >({ httpProtocolOptions: true, http2ProtocolOptions: true }),
  [`${CLUSTER}.RingHashLbConfig`]: keys<messages.RingHashConfig>({ minimumRingSize: true }),
  [`${CLUSTER}.MaglevLbConfig`]: keys<messages.MaglevConfig>({ tableSize: true }),
  [`${CLUSTER}.RoundRobinLbConfig`]: keys<messages.SlowStarting>({ slowStartConfig: true }),
  [`${CLUSTER}.LeastRequestLbConfig`]: keys<messages.SlowStarting>({ slowStartConfig: true }),
  [`${CLUSTER}.SlowStartConfig`]: keys<messages.SlowStart>({
    slowStartWindow: true,
    aggression: true,
    minWeightPercent: true,
  }),
  "envoy.config.cluster.v3.CircuitBreakers.Thresholds.RetryBudget": keys<messages.RetryBudget>({
    budgetPercent: true,
    budgetInterval: true,
    minRetryConcurrency: true,
  }),
  [`${SOCKETS}.tls.v3.TlsCertificate`]: keys<messages.TlsCertificate>({
    certificateChain: true,
    privateKey: true,
  }),
  [`${SOCKETS}.proxy_protocol.v3.ProxyProtocolUpstreamTransport`]: keys<
    messages.ProxyProtocolTransport
  >({ config: true, transportSocket: true }),
  [`${SOCKETS}.raw_buffer.v3.RawBuffer`]: NONE,
  [`${FILTERS}.http.fault.v3.HTTPFault`]: keys<messages.HttpFault>({ delay: true, abort: true }),
  [`${FILTERS}.http.fault.v3.FaultAbort`]: keys<messages.FaultAbort>({
    httpStatus: true,
    grpcStatus: true,
    percentage: true,
  }),
  [`${FILTERS}.common.fault.v3.FaultDelay`]: keys<messages.FaultDelay>({
    fixedDelay: true,
    percentage: true,
  }),
  [`${FILTERS}.http.cors.v3.Cors`]: NONE,
  [`${FILTERS}.http.cors.v3.CorsPolicy`]: keys<messages.HttpCors>({
    allowOriginStringMatch: true,
    allowMethods: true,
    allowHeaders: true,
    exposeHeaders: true,
    maxAge: true,
    allowCredentials: true,
    filterEnabled: true,
    forwardNotMatchingPreflights: true,
  }),
};
