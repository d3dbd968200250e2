/** Maps a DestinationRule's `connectionPool` to Envoy circuit breakers and connection options. */
import type {
  CircuitThresholds,
  Cluster,
  CommonHttpOptions,
  ConnectionPoolSettings,
  Duration,
  Http2ProtocolOptions,
  Partially,
  TcpProxy,
} from "../../../base/wire/messages.ts";
import type { ClusterPolicy } from "../rules/traffic_policies.ts";
import { clampedDuration, millisecondsOf } from "../shared/durations.ts";

const UNBOUNDED = { value: 2 ** 32 - 1 };

/** Disables Envoy's default limits of 1024, which would reject requests under load. */
const THRESHOLDS: Partially<CircuitThresholds> = {
  maxConnections: UNBOUNDED,
  maxPendingRequests: UNBOUNDED,
  maxRequests: UNBOUNDED,
  maxRetries: UNBOUNDED,
};

/** Returns the circuit breaker thresholds. A limit that is unset or 0 is unbounded. */
export function thresholdsOf(policy: ClusterPolicy | undefined): Partially<CircuitThresholds> {
  if (policy === undefined) return THRESHOLDS;
  const { tcp, http } = policy.connectionPool ?? {};
  return {
    maxConnections: bound(tcp?.maxConnections),
    maxPendingRequests: bound(http?.http1MaxPendingRequests),
    maxRequests: bound(http?.http2MaxRequests),
    maxRetries: bound(http?.maxRetries),
    retryBudget: policy.retryBudget && retryBudget(policy.retryBudget),
  };
}

function bound(limit: number | undefined): { readonly value: number } {
  return limit !== undefined && limit > 0 ? { value: limit } : UNBOUNDED;
}

/** Converts a retry budget, using Istio's defaults for unset fields. */
function retryBudget({ percent, budgetInterval, minRetryConcurrency }: NonNullable<
  ClusterPolicy["retryBudget"]
>): Partially<CircuitThresholds>["retryBudget"] {
  return {
    budgetPercent: { value: Math.min(Math.max(percent?.value ?? 20, 0), 100) },
    budgetInterval: clampedDuration(budgetInterval),
    minRetryConcurrency: { value: minRetryConcurrency > 0 ? minRetryConcurrency : 3 },
  };
}

/** Returns the cluster's connect timeout and TCP keepalive settings. */
export function connectOptions(pool: ConnectionPoolSettings | undefined): Partially<Cluster> {
  const { connectTimeout, tcpKeepalive } = pool?.tcp ?? {};
  const time = clampedDuration(connectTimeout);
  const connect = time === undefined ? {} : { connectTimeout: time };
  if (tcpKeepalive === undefined) return connect;
  const { probes, time: idle, interval } = tcpKeepalive;
  return {
    ...connect,
    upstreamConnectionOptions: {
      tcpKeepalive: {
        keepaliveProbes: probes > 0 ? { value: probes } : undefined,
        keepaliveTime: seconds(idle),
        keepaliveInterval: seconds(interval),
      },
    },
  };
}

/** Converts a duration to whole seconds, at least 1. Returns undefined if it is unset. */
function seconds(time: Duration | undefined): { readonly value: number } | undefined {
  const clamped = clampedDuration(time);
  return clamped && { value: Math.max(1, Math.floor(millisecondsOf(clamped) / 1000)) };
}

/** Returns the lifetime and request limits of HTTP connections, or undefined if none is set. */
export function httpConnectionsOf(
  { tcp, http }: ConnectionPoolSettings,
): Partially<CommonHttpOptions> | undefined {
  const idleTimeout = idleOf(http?.idleTimeout ?? tcp?.idleTimeout);
  const maxConnectionDuration = clampedDuration(tcp?.maxConnectionDuration);
  const maxRequests = http?.maxRequestsPerConnection ?? 0;
  const given = {
    ...(idleTimeout === undefined ? {} : { idleTimeout }),
    ...(maxConnectionDuration === undefined ? {} : { maxConnectionDuration }),
    ...(maxRequests > 0 ? { maxRequestsPerConnection: { value: maxRequests } } : {}),
  };
  return Object.keys(given).length === 0 ? undefined : given;
}

/** Returns the HTTP/2 options for upstream connections. */
export function http2OptionsOf({ http }: ConnectionPoolSettings): Partially<Http2ProtocolOptions> {
  const { maxConcurrentStreams = 0, http2KeepAlive } = http ?? {};
  const interval = clampedDuration(http2KeepAlive?.interval);
  const timeout = clampedDuration(http2KeepAlive?.timeout);
  return {
    ...(maxConcurrentStreams > 0 ? { maxConcurrentStreams: { value: maxConcurrentStreams } } : {}),
    // Envoy requires a timeout in keepalive settings.
    ...(timeout === undefined ? {} : { connectionKeepalive: { interval, timeout } }),
  };
}

/** Returns the TCP proxy's idle timeout and maximum connection duration. */
export function tcpProxyTimeouts(pool: ConnectionPoolSettings | undefined): Partially<TcpProxy> {
  const { idleTimeout, maxConnectionDuration } = pool?.tcp ?? {};
  const idle = idleOf(idleTimeout);
  const maxDuration = clampedDuration(maxConnectionDuration);
  return {
    ...(idle === undefined ? {} : { idleTimeout: idle }),
    ...(maxDuration === undefined ? {} : { maxDownstreamConnectionDuration: maxDuration }),
  };
}

/** Converts an idle timeout. 0 disables it. */
function idleOf(time: Duration | undefined): Duration | undefined {
  return time && (clampedDuration(time) ?? { seconds: 0, nanos: 0 });
}
