/**
 * Limits of connections and requests, and what else a DestinationRule's `connectionPool` says, as Envoy
 * has it.
 *
 * @module
 */
import type {
  CircuitThresholds,
  Cluster,
  CommonHttpOptions,
  ConnectionPoolSettings,
  Duration,
  Http2Options,
  Partially,
  TcpProxy,
} from "../../wire/messages.ts";
import type { ClusterPolicy } from "../rules/traffic_policies.ts";
import { clampedDuration, millisecondsOf } from "../shared/durations.ts";

const UNBOUNDED = { value: 2 ** 32 - 1 };

/** What Envoy lets through at once is not for us to say; its own defaults, 1024, would refuse requests under load. */
const THRESHOLDS: Partially<CircuitThresholds> = {
  maxConnections: UNBOUNDED,
  maxPendingRequests: UNBOUNDED,
  maxRequests: UNBOUNDED,
  maxRetries: UNBOUNDED,
};

/** How much is let through at once: what is not said, or 0, has no bound. */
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

/** With Istio's own values for what is not said. */
function retryBudget({ percent, budgetInterval, minRetryConcurrency }: NonNullable<
  ClusterPolicy["retryBudget"]
>): Partially<CircuitThresholds>["retryBudget"] {
  return {
    budgetPercent: { value: Math.min(Math.max(percent?.value ?? 20, 0), 100) },
    budgetInterval: clampedDuration(budgetInterval),
    minRetryConcurrency: { value: minRetryConcurrency > 0 ? minRetryConcurrency : 3 },
  };
}

/** How connections of a cluster are made. */
export function connecting(pool: ConnectionPoolSettings | undefined): Partially<Cluster> {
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

/** Whole seconds, 1 at least; undefined: not said. */
function seconds(time: Duration | undefined): { readonly value: number } | undefined {
  const clamped = clampedDuration(time);
  return clamped && { value: Math.max(1, Math.floor(millisecondsOf(clamped) / 1000)) };
}

/** How long connections of HTTP stay, and for how much; undefined: nothing is said. */
export function httpConnectionsOf(
  { tcp, http }: ConnectionPoolSettings,
): Partially<CommonHttpOptions> | undefined {
  const idleTimeout = idleOf(http?.idleTimeout ?? tcp?.idleTimeout);
  const maxConnectionDuration = clampedDuration(tcp?.maxConnectionDuration);
  const most = http?.maxRequestsPerConnection ?? 0;
  const given = {
    ...(idleTimeout === undefined ? {} : { idleTimeout }),
    ...(maxConnectionDuration === undefined ? {} : { maxConnectionDuration }),
    ...(most > 0 ? { maxRequestsPerConnection: { value: most } } : {}),
  };
  return Object.keys(given).length === 0 ? undefined : given;
}

/** What is said of HTTP/2 to endpoints. */
export function http2OptionsOf({ http }: ConnectionPoolSettings): Partially<Http2Options> {
  const { maxConcurrentStreams = 0, http2KeepAlive } = http ?? {};
  const interval = clampedDuration(http2KeepAlive?.interval);
  const timeout = clampedDuration(http2KeepAlive?.timeout);
  return {
    ...(maxConcurrentStreams > 0 ? { maxConcurrentStreams: { value: maxConcurrentStreams } } : {}),
    // Envoy wants to know how long to wait for an answer.
    ...(timeout === undefined ? {} : { connectionKeepalive: { interval, timeout } }),
  };
}

/** How long connections that are passed on stay. */
export function streamsOf(pool: ConnectionPoolSettings | undefined): Partially<TcpProxy> {
  const { idleTimeout, maxConnectionDuration } = pool?.tcp ?? {};
  const idle = idleOf(idleTimeout);
  const longest = clampedDuration(maxConnectionDuration);
  return {
    ...(idle === undefined ? {} : { idleTimeout: idle }),
    ...(longest === undefined ? {} : { maxDownstreamConnectionDuration: longest }),
  };
}

/** 0 is for ever. */
function idleOf(time: Duration | undefined): Duration | undefined {
  return time && (clampedDuration(time) ?? { seconds: 0, nanos: 0 });
}
