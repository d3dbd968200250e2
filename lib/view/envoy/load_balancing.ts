/**
 * How Envoy chooses an endpoint, and which it leaves out for a while, as DestinationRules say.
 *
 * @module
 */
import type { Service } from "../../model/service.ts";
import type {
  Cluster,
  ClusterOutlierDetection,
  Int64,
  LoadBalancerSettings,
  OutlierDetection,
  Partially,
  SlowStarting,
} from "../../wire/messages.ts";
import type { ClusterPolicy } from "../rules/traffic_policies.ts";
import { clampedDuration } from "../shared/durations.ts";
import { isFailover } from "../rules/unserved_policies.ts";

/** Which endpoint is chosen. */
export function choiceOf(settings: LoadBalancerSettings | undefined): Partially<Cluster> {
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

/** Envoy's largest ring. */
const LARGEST_RING = 8 * 1024 * 1024;

/** Envoy's largest table, and the primes that tables are as large as. */
const LARGEST_TABLE = 5_000_011;

function hashing(hash: NonNullable<LoadBalancerSettings["consistentHash"]>): Partially<Cluster> {
  const { maglev, ringHash, minimumRingSize } = hash;
  if (maglev !== undefined) {
    const size = Number(maglev.tableSize);
    return {
      lbPolicy: "MAGLEV",
      ...(isPrime(size) ? { maglevLbConfig: { tableSize: { value: size } } } : {}),
    };
  }
  const size = ringHash === undefined ? minimumRingSize || 1024 : ringHash.minimumRingSize;
  return { lbPolicy: "RING_HASH", ...ring(size) };
}

function ring(size: Int64): Partially<Cluster> {
  const value = Math.min(Number(size), LARGEST_RING);
  return value === 0 ? {} : { ringHashLbConfig: { minimumRingSize: { value } } };
}

/** Envoy refuses tables of any other size, and larger ones. */
function isPrime(size: number): boolean {
  if (size < 2 || size > LARGEST_TABLE) return false;
  for (let divisor = 2; divisor * divisor <= size; divisor++) {
    if (size % divisor === 0) return false;
  }
  return true;
}

function slowStart(
  { warmup, warmupDurationSecs }: LoadBalancerSettings,
): Partially<SlowStarting> | undefined {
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

/**
 * Beside priorities, or they would hold of endpoints that cannot be reached too: such ones are left out
 * for a while, whatever they answer when they can be. Found out with three connections in a row, and
 * tried again soon, for the last ones that are left may be among them.
 */
const UNREACHABLE_OUT: Partially<ClusterOutlierDetection> = {
  interval: { seconds: 1 },
  baseEjectionTime: { seconds: 5 },
  maxEjectionTime: { seconds: 30 },
  maxEjectionPercent: { value: 100 },
  enforcingConsecutive5xx: { value: 0 },
  enforcingSuccessRate: { value: 0 },
  enforcingConsecutiveGatewayFailure: { value: 0 },
  splitExternalLocalOriginErrors: true,
  consecutiveLocalOriginFailure: { value: 3 },
  enforcingConsecutiveLocalOriginFailure: { value: 100 },
  enforcingLocalOriginSuccessRate: { value: 0 },
};

/** What is said of endpoints that fail; a `failover` of ours says it itself. */
export function outlierOf(
  { failover }: Service,
  policy: ClusterPolicy | undefined,
): OutlierDetection | undefined {
  return failover !== undefined && isFailover(policy ?? {}) ? undefined : policy?.outlierDetection;
}

/** Which endpoints are left out for a while; undefined: none ever. */
export function leavingOut(
  { failover }: Service,
  outlier: OutlierDetection | undefined,
): Partially<ClusterOutlierDetection> | undefined {
  if (outlier === undefined) return failover === undefined ? undefined : UNREACHABLE_OUT;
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
    ...ofOwnFailures(outlier),
  };
}

function ofOwnFailures(outlier: OutlierDetection): Partially<ClusterOutlierDetection> {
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
 * With Envoy's own threshold, half, those that count endpoints that drain send requests to all as soon
 * as that many do; its own window would let such an endpoint have new requests for up to a second more.
 */
export function balance(
  { minHealthy = 0 }: Service,
  outlier: OutlierDetection | undefined,
): Partially<Cluster>["commonLbConfig"] {
  const least = Math.max(minHealthy * 100, Math.min(outlier?.minHealthPercent ?? 0, 100));
  return { healthyPanicThreshold: { value: least }, updateMergeWindow: { seconds: 0 } };
}
