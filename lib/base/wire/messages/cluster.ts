/** Messages of `envoy.config.cluster.v3` and cluster extensions, with the fields Pinnace sets. */
import type { Any, Duration, Int64, NoSettings, StringMap, Wrapped } from "./common.ts";
import type { ConfigSource, NamedExtension, Percent } from "./config_source.ts";
import type { ClusterLoadAssignment } from "./endpoint.ts";

/** `envoy.config.cluster.v3.Cluster`. */
export interface Cluster {
  readonly name: string;
  /** Mutually exclusive with {@link clusterType}. */
  readonly type?: "STATIC" | "STRICT_DNS" | "LOGICAL_DNS" | "EDS" | "ORIGINAL_DST" | number;
  readonly clusterType?: NamedExtension;
  readonly edsClusterConfig?: EdsClusterConfig;
  readonly connectTimeout?: Duration;
  readonly lbPolicy: LbPolicy;
  readonly circuitBreakers?: { readonly thresholds: readonly CircuitThresholds[] };
  readonly dnsLookupFamily: DnsLookupFamily;
  readonly outlierDetection?: ClusterOutlierDetection;
  readonly originalDstLbConfig?: OriginalDstLbConfig;
  readonly transportSocket?: NamedExtension;
  readonly commonLbConfig?: CommonLbConfig;
  readonly loadAssignment?: ClusterLoadAssignment;
  readonly typedExtensionProtocolOptions: StringMap<Any>;
  readonly respectDnsTtl: boolean;
  readonly upstreamConnectionOptions?: { readonly tcpKeepalive?: TcpKeepalive };
  /** These four and {@link originalDstLbConfig} are mutually exclusive. */
  readonly ringHashLbConfig?: RingHashConfig;
  readonly maglevLbConfig?: MaglevConfig;
  readonly leastRequestLbConfig?: SlowStarting;
  readonly roundRobinLbConfig?: SlowStarting;
}

/** `envoy.config.core.v3.TcpKeepalive`. Times are in seconds. */
export interface TcpKeepalive {
  readonly keepaliveProbes?: Wrapped<number>;
  readonly keepaliveTime?: Wrapped<number>;
  readonly keepaliveInterval?: Wrapped<number>;
}

/** `envoy.config.cluster.v3.Cluster.RingHashLbConfig`. */
export interface RingHashConfig {
  readonly minimumRingSize?: Wrapped<Int64>;
}

/** `envoy.config.cluster.v3.Cluster.MaglevLbConfig`. */
export interface MaglevConfig {
  readonly tableSize?: Wrapped<Int64>;
}

/** `envoy.config.cluster.v3.Cluster.RoundRobinLbConfig` and `LeastRequestLbConfig`. */
export interface SlowStarting {
  readonly slowStartConfig?: SlowStart;
}

/** `envoy.config.cluster.v3.Cluster.SlowStartConfig`. */
export interface SlowStart {
  readonly slowStartWindow?: Duration;
  readonly aggression?: RuntimeDouble;
  readonly minWeightPercent?: Percent;
}

/** `envoy.config.core.v3.RuntimeDouble`. */
export interface RuntimeDouble {
  readonly defaultValue: number;
  readonly runtimeKey: string;
}

/** `envoy.config.cluster.v3.Cluster.LbPolicy`. */
export type LbPolicy =
  | "ROUND_ROBIN"
  | "LEAST_REQUEST"
  | "RING_HASH"
  | "RANDOM"
  | "MAGLEV"
  | "CLUSTER_PROVIDED"
  | "LOAD_BALANCING_POLICY_CONFIG"
  | number;

/** `envoy.config.cluster.v3.Cluster.DnsLookupFamily`. */
export type DnsLookupFamily = "AUTO" | "V4_ONLY" | "V6_ONLY" | "V4_PREFERRED" | "ALL" | number;

/** `envoy.config.cluster.v3.Cluster.EdsClusterConfig`. */
export interface EdsClusterConfig {
  readonly edsConfig?: ConfigSource;
  /** Defaults to the cluster name. */
  readonly serviceName: string;
}

/** `envoy.config.cluster.v3.Cluster.OriginalDstLbConfig`. */
export interface OriginalDstLbConfig {
  readonly upstreamPortOverride?: Wrapped<number>;
}

/** `envoy.config.cluster.v3.Cluster.CommonLbConfig`. */
export interface CommonLbConfig {
  readonly healthyPanicThreshold?: Percent;
  readonly localityWeightedLbConfig?: NoSettings;
  readonly updateMergeWindow?: Duration;
}

/** `envoy.config.cluster.v3.CircuitBreakers.Thresholds`. */
export interface CircuitThresholds {
  readonly priority: "DEFAULT" | "HIGH" | number;
  readonly maxConnections?: Wrapped<number>;
  readonly maxPendingRequests?: Wrapped<number>;
  readonly maxRequests?: Wrapped<number>;
  readonly maxRetries?: Wrapped<number>;
  readonly retryBudget?: RetryBudget;
}

/** `envoy.config.cluster.v3.CircuitBreakers.Thresholds.RetryBudget`. */
export interface RetryBudget {
  readonly budgetPercent?: Percent;
  readonly budgetInterval?: Duration;
  readonly minRetryConcurrency?: Wrapped<number>;
}

/** `envoy.config.cluster.v3.OutlierDetection`. */
export interface ClusterOutlierDetection {
  readonly interval?: Duration;
  readonly baseEjectionTime?: Duration;
  readonly maxEjectionTime?: Duration;
  readonly maxEjectionPercent?: Wrapped<number>;
  readonly consecutive5xx?: Wrapped<number>;
  readonly consecutiveGatewayFailure?: Wrapped<number>;
  /** Each `enforcing` field is the percentage of detected outliers that are ejected. */
  readonly enforcingConsecutive5xx?: Wrapped<number>;
  readonly enforcingSuccessRate?: Wrapped<number>;
  readonly enforcingConsecutiveGatewayFailure?: Wrapped<number>;
  readonly splitExternalLocalOriginErrors: boolean;
  readonly consecutiveLocalOriginFailure?: Wrapped<number>;
  readonly enforcingConsecutiveLocalOriginFailure?: Wrapped<number>;
  readonly enforcingLocalOriginSuccessRate?: Wrapped<number>;
}

/** `envoy.extensions.clusters.aggregate.v3.ClusterConfig`. */
export interface AggregateCluster {
  readonly clusters: readonly string[];
}

/** `envoy.extensions.clusters.dynamic_forward_proxy.v3.ClusterConfig`. */
export interface ForwardProxyCluster {
  readonly dnsCacheConfig?: DnsCacheConfig;
  readonly allowInsecureClusterOptions: boolean;
}

/**
 * `envoy.extensions.common.dynamic_forward_proxy.v3.DnsCacheConfig`. All configs with the same name
 * must be identical.
 */
export interface DnsCacheConfig {
  readonly name: string;
  readonly dnsLookupFamily: DnsLookupFamily;
}

/** `envoy.extensions.upstreams.http.v3.HttpProtocolOptions`. */
export interface UpstreamHttpOptions {
  readonly upstreamHttpProtocolOptions?: {
    readonly autoSni: boolean;
    readonly autoSanValidation: boolean;
  };
  readonly commonHttpProtocolOptions?: CommonHttpOptions;
  /** Mutually exclusive with {@link useDownstreamProtocolConfig}. */
  readonly explicitHttpConfig?: HttpVersions;
  readonly useDownstreamProtocolConfig?: HttpVersions;
}

/**
 * `envoy.extensions.upstreams.http.v3.HttpProtocolOptions.ExplicitHttpConfig`, which takes only one
 * of these fields, and `UseDownstreamHttpConfig`.
 */
export interface HttpVersions {
  readonly httpProtocolOptions?: NoSettings;
  readonly http2ProtocolOptions?: Http2Options;
}

/** `envoy.config.core.v3.Http2ProtocolOptions`. */
export interface Http2Options {
  readonly maxConcurrentStreams?: Wrapped<number>;
  readonly connectionKeepalive?: Http2Keepalive;
}

/** `envoy.config.core.v3.KeepaliveSettings`. */
export interface Http2Keepalive {
  readonly interval?: Duration;
  readonly timeout?: Duration;
}

/** `envoy.config.core.v3.HttpProtocolOptions`. */
export interface CommonHttpOptions {
  readonly idleTimeout?: Duration;
  readonly maxConnectionDuration?: Duration;
  readonly maxRequestsPerConnection?: Wrapped<number>;
}
