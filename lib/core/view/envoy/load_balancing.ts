/** Translates DestinationRule load balancing and outlier detection for Envoy. */
import type { Service } from "../../../base/model/service.ts";
import type {
  Cluster,
  ClusterOutlierDetection,
  ClusterRoundRobinLbConfig,
  Int64,
  LoadBalancerSettings,
  OutlierDetection,
  Partially,
} from "../../../base/wire/messages.ts";
import { writtenPolicyOn } from "../../../base/wire/traffic_policy.ts";
import { isFailoverOutlier } from "../../convert/failover.ts";
import { clampedDuration, millisecondsOf } from "../shared/durations.ts";
import { isFailover } from "../rules/unserved_policies.ts";
import { isValidTableSize, MAX_RING_SIZE } from "../../convert/envoy_limits/values.ts";
import type { Upstream } from "./upstream.ts";

/** Returns the cluster's load balancing policy. */
export function lbPolicyOf(settings: LoadBalancerSettings | undefined): Partially<Cluster> {
  if (settings === undefined) return {};
  const { consistentHash, simple } = settings;
  if (consistentHash !== undefined) return hashing(consistentHash);
  const slow = slowStart(settings);
  switch (simple) {
    case "LEAST_CONN":
    case "LEAST_REQUEST":
      return { lbPolicy: "LEAST_REQUEST", ...(slow && { leastRequestLbConfig: slow }) };
    case "RANDOM":
      return { lbPolicy: "RANDOM" };
    default:
      return slow === undefined ? {} : { roundRobinLbConfig: slow };
  }
}

function hashing(hash: NonNullable<LoadBalancerSettings["consistentHash"]>): Partially<Cluster> {
  const { maglev, ringHash, minimumRingSize } = hash;
  if (maglev !== undefined) {
    const size = Number(maglev.tableSize);
    return {
      lbPolicy: "MAGLEV",
      ...(isValidTableSize(size) ? { maglevLbConfig: { tableSize: { value: size } } } : {}),
    };
  }
  const size = ringHash === undefined ? minimumRingSize || 1024 : ringHash.minimumRingSize;
  return { lbPolicy: "RING_HASH", ...ring(size) };
}

function ring(size: Int64): Partially<Cluster> {
  const value = Math.min(Number(size), MAX_RING_SIZE);
  return value === 0 ? {} : { ringHashLbConfig: { minimumRingSize: { value } } };
}

function slowStart(
  { warmup, warmupDurationSecs }: LoadBalancerSettings,
): Partially<ClusterRoundRobinLbConfig> | undefined {
  const window = clampedDuration(warmup?.duration ?? warmupDurationSecs);
  if (window === undefined) return undefined;
  if (warmup === undefined) return { slowStartConfig: { slowStartWindow: window } };
  const aggression = Math.max(warmup.aggression?.value ?? 1, Number.MIN_VALUE);
  return {
    slowStartConfig: {
      slowStartWindow: window,
      aggression: { defaultValue: aggression, runtimeKey: "upstream.slow_start_aggression" },
      minWeightPercent: { value: Math.min(Math.max(warmup.minimumPercent?.value ?? 10, 0), 100) },
    },
  };
}

/** How quickly `failover` ejects an endpoint, and for how long. It may be among the last ones left. */
const FAILOVER_EJECTION = {
  interval: { seconds: 1, nanos: 0 },
  baseEjectionTime: { seconds: 5, nanos: 0 },
  maxEjectionTime: { seconds: 30, nanos: 0 },
  failures: { value: 3 },
} as const;

/**
 * Default outlier detection for services with `failover`. Without it, unreachable endpoints would
 * keep their priority. Only connection failures count, and responses do not.
 */
const FAILOVER_OUTLIER_DETECTION: Partially<ClusterOutlierDetection> = {
  interval: FAILOVER_EJECTION.interval,
  baseEjectionTime: FAILOVER_EJECTION.baseEjectionTime,
  maxEjectionTime: FAILOVER_EJECTION.maxEjectionTime,
  maxEjectionPercent: { value: 100 },
  enforcingConsecutive5xx: { value: 0 },
  enforcingSuccessRate: { value: 0 },
  enforcingConsecutiveGatewayFailure: { value: 0 },
  splitExternalLocalOriginErrors: true,
  consecutiveLocalOriginFailure: FAILOVER_EJECTION.failures,
  enforcingConsecutiveLocalOriginFailure: { value: 100 },
  enforcingLocalOriginSuccessRate: { value: 0 },
};

/** Returns the policy's outlier detection, unless it came only from the service's `failover`. */
export function outlierOf(upstream: Upstream): OutlierDetection | undefined {
  const { service, policy = {} } = upstream;
  const isDefault = service.failover !== undefined && isFailover(policy) &&
    failoverOverrides(upstream) === undefined;
  return isDefault ? undefined : policy.outlierDetection;
}

/** Returns the fields that the service writes over those of its `failover`, if they are in effect. */
function failoverOverrides(
  { service, port, policy }: Upstream,
): Partially<OutlierDetection> | undefined {
  if (service.failover === undefined || policy?.outlierDetection === undefined) return undefined;
  const written = writtenPolicyOn(service, port.number)?.outlierDetection;
  return written && isFailoverOutlier(policy.outlierDetection, written) ? written : undefined;
}

/** Returns the cluster's outlier detection, or undefined if endpoints are never ejected. */
export function outlierDetectionOf(
  upstream: Upstream,
): Partially<ClusterOutlierDetection> | undefined {
  const outlier = outlierOf(upstream);
  if (outlier === undefined) {
    return upstream.service.failover === undefined ? undefined : FAILOVER_OUTLIER_DETECTION;
  }
  const written = failoverOverrides(upstream);
  return written === undefined ? translate(outlier) : withFailoverEjection(outlier, written);
}

/** The generated rule has Istio's slower defaults, so this replaces those that were not written. */
function withFailoverEjection(
  outlier: OutlierDetection,
  written: Partially<OutlierDetection>,
): Partially<ClusterOutlierDetection> {
  const { interval, baseEjectionTime, maxEjectionTime, failures } = FAILOVER_EJECTION;
  const completed = { interval, baseEjectionTime, ...outlier };
  if (written.consecutiveLocalOriginFailures === undefined) {
    completed.consecutiveLocalOriginFailures = failures;
  }
  // Envoy rejects a maximum below the base time.
  const isLonger = millisecondsOf(completed.baseEjectionTime) > millisecondsOf(maxEjectionTime);
  return {
    ...translate(completed),
    maxEjectionTime: isLonger ? clampedDuration(completed.baseEjectionTime) : maxEjectionTime,
  };
}

function translate(outlier: OutlierDetection): Partially<ClusterOutlierDetection> {
  const { consecutive5xxErrors, consecutiveGatewayErrors } = outlier;
  return {
    interval: clampedDuration(outlier.interval),
    baseEjectionTime: clampedDuration(outlier.baseEjectionTime),
    maxEjectionPercent: percent(outlier.maxEjectionPercent),
    enforcingSuccessRate: { value: 0 },
    ...(consecutive5xxErrors && {
      consecutive5xx: consecutive5xxErrors,
      enforcingConsecutive5xx: enforcing(consecutive5xxErrors.value),
    }),
    ...(consecutiveGatewayErrors && {
      consecutiveGatewayFailure: consecutiveGatewayErrors,
      enforcingConsecutiveGatewayFailure: enforcing(consecutiveGatewayErrors.value),
    }),
    ...localOriginSettings(outlier),
  };
}

function localOriginSettings(outlier: OutlierDetection): Partially<ClusterOutlierDetection> {
  if (!outlier.splitExternalLocalOriginErrors) return {};
  const count = outlier.consecutiveLocalOriginFailures;
  return {
    splitExternalLocalOriginErrors: true,
    enforcingLocalOriginSuccessRate: { value: 0 },
    ...(count !== undefined && count.value > 0 && {
      consecutiveLocalOriginFailure: count,
      enforcingConsecutiveLocalOriginFailure: { value: 100 },
    }),
  };
}

function enforcing(count: number): { readonly value: number } {
  return { value: count > 0 ? 100 : 0 };
}

function percent(value: number): { readonly value: number } | undefined {
  return value > 0 ? { value: Math.min(value, 100) } : undefined;
}

/**
 * Overrides two Envoy defaults. With the 50% panic threshold, versions that count draining
 * endpoints would send requests to all endpoints once half were draining. The update merge window
 * would let a draining endpoint receive new requests for up to a second longer.
 */
export function commonLbConfigOf(
  { minHealthy = 0 }: Service,
  outlier: OutlierDetection | undefined,
): Partially<Cluster>["commonLbConfig"] {
  const panicThreshold = Math.max(minHealthy * 100, Math.min(outlier?.minHealthPercent ?? 0, 100));
  return { healthyPanicThreshold: { value: panicThreshold }, updateMergeWindow: { seconds: 0 } };
}
