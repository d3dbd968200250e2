/** Messages of `envoy.config.route.v3`, limited to the fields that Pinnace sets. */
import type { Any, Duration, Int64, NoSettings, StringMap, Wrapped } from "./common.ts";
import type { FractionalPercent, NamedExtension } from "./config_source.ts";
import type { RegexMatcher, StringMatcher } from "./matcher.ts";
import type { DataSource } from "./tls.ts";

/** `envoy.config.route.v3.RouteConfiguration`. */
export interface RouteConfiguration {
  readonly name: string;
  readonly virtualHosts: readonly VirtualHost[];
  readonly validateClusters?: Wrapped<boolean>;
  /** Defaults to 4096 bytes. */
  readonly maxDirectResponseBodySizeBytes?: Wrapped<number>;
  readonly ignorePortInHostMatching: boolean;
}

/** `envoy.config.route.v3.VirtualHost`. */
export interface VirtualHost {
  readonly name: string;
  /** Must not be empty. A domain may appear in only one virtual host of a route configuration. */
  readonly domains: readonly string[];
  readonly routes: readonly Route[];
  /** HTTP filter config by filter name: the filter's own message or a {@link FilterConfig}. */
  readonly typedPerFilterConfig: StringMap<Any>;
  readonly retryPolicy?: RetryPolicy;
}

/** `envoy.config.route.v3.FilterConfig`. */
export interface FilterConfig {
  readonly config?: Any;
  /** Whether the client may ignore the config if the filter does not support it. */
  readonly isOptional: boolean;
}

/** `envoy.config.route.v3.Route`. */
export interface Route {
  readonly match?: RouteMatch;
  /** These four actions are mutually exclusive. */
  readonly route?: RouteAction;
  readonly redirect?: RedirectAction;
  readonly directResponse?: { readonly status: number; readonly body?: DataSource };
  readonly nonForwardingAction?: NoSettings;
  readonly name: string;
  readonly requestHeadersToAdd: readonly HeaderValueOption[];
  readonly requestHeadersToRemove: readonly string[];
  readonly responseHeadersToAdd: readonly HeaderValueOption[];
  readonly responseHeadersToRemove: readonly string[];
  /** Overrides {@link VirtualHost.typedPerFilterConfig}. */
  readonly typedPerFilterConfig: StringMap<Any>;
}

/** `envoy.config.route.v3.RedirectAction`. Unset parts keep their values from the request. */
export interface RedirectAction {
  readonly schemeRedirect?: string;
  readonly hostRedirect: string;
  readonly portRedirect: number;
  /** Mutually exclusive with {@link prefixRewrite}. */
  readonly pathRedirect?: string;
  readonly prefixRewrite?: string;
  readonly responseCode:
    | "MOVED_PERMANENTLY"
    | "FOUND"
    | "SEE_OTHER"
    | "TEMPORARY_REDIRECT"
    | "PERMANENT_REDIRECT"
    | number;
}

/** `envoy.config.core.v3.HeaderValueOption`. */
export interface HeaderValueOption {
  readonly header?: HeaderValue;
  readonly appendAction:
    | "APPEND_IF_EXISTS_OR_ADD"
    | "ADD_IF_ABSENT"
    | "OVERWRITE_IF_EXISTS_OR_ADD"
    | "OVERWRITE_IF_EXISTS"
    | number;
}

/** `envoy.config.core.v3.HeaderValue`. `%` starts an Envoy format string command. */
export interface HeaderValue {
  readonly key: string;
  readonly value: string;
}

/** `envoy.config.route.v3.RouteMatch`: one of `prefix`, `path` and `safeRegex`. */
export interface RouteMatch {
  readonly prefix?: string;
  readonly path?: string;
  readonly safeRegex?: RegexMatcher;
  readonly caseSensitive?: Wrapped<boolean>;
  readonly headers: readonly HeaderMatcher[];
  readonly queryParameters: readonly QueryParameterMatcher[];
}

/** `envoy.config.route.v3.QueryParameterMatcher`. */
export interface QueryParameterMatcher {
  readonly name: string;
  readonly stringMatch?: StringMatcher;
  readonly presentMatch?: boolean;
}

/** `envoy.config.route.v3.HeaderMatcher`. */
export interface HeaderMatcher {
  readonly name: string;
  readonly presentMatch?: boolean;
  readonly stringMatch?: StringMatcher;
  readonly invertMatch: boolean;
  readonly treatMissingHeaderAsEmpty: boolean;
}

/** `envoy.config.route.v3.RouteAction`: one of `cluster` and `weightedClusters`. */
export interface RouteAction {
  readonly cluster?: string;
  readonly weightedClusters?: { readonly clusters: readonly ClusterWeight[] };
  /** Defaults to 15 seconds. 0 disables the timeout. */
  readonly timeout?: Duration;
  readonly retryPolicy?: RetryPolicy;
  readonly maxStreamDuration?: MaxStreamDuration;
  /** Mutually exclusive with {@link regexRewrite}. */
  readonly prefixRewrite: string;
  readonly regexRewrite?: RegexSubstitute;
  readonly hostRewriteLiteral?: string;
  readonly hashPolicy: readonly RouteHashPolicy[];
  readonly requestMirrorPolicies: readonly RequestMirrorPolicy[];
}

/** `envoy.type.matcher.v3.RegexMatchAndSubstitute`. */
export interface RegexSubstitute {
  readonly pattern?: RegexMatcher;
  readonly substitution: string;
}

/** `envoy.config.route.v3.RouteAction.RequestMirrorPolicy`. */
export interface RequestMirrorPolicy {
  readonly cluster: string;
  readonly runtimeFraction?: RuntimeFraction;
  readonly traceSampled?: Wrapped<boolean>;
  /** Unless set, Envoy appends `-shadow` to the `Host` of a mirrored request. */
  readonly disableShadowHostSuffixAppend: boolean;
}

/** `envoy.config.core.v3.RuntimeFractionalPercent`. */
export interface RuntimeFraction {
  readonly defaultValue?: FractionalPercent;
}

/** `envoy.config.route.v3.RouteAction.HashPolicy`: exactly one of these is set. */
export interface RouteHashPolicy {
  readonly header?: { readonly headerName: string };
  readonly cookie?: HashCookie;
  readonly connectionProperties?: { readonly sourceIp: boolean };
  readonly queryParameter?: { readonly name: string };
}

/** `envoy.config.route.v3.RouteAction.HashPolicy.Cookie`. */
export interface HashCookie {
  readonly name: string;
  /** If set, a missing cookie is generated with this lifetime. 0 creates a session cookie. */
  readonly ttl?: Duration;
  readonly path: string;
  readonly attributes: readonly { readonly name: string; readonly value: string }[];
}

/** `envoy.config.route.v3.WeightedCluster.ClusterWeight`. */
export interface ClusterWeight {
  readonly name: string;
  readonly weight?: Wrapped<number>;
  readonly requestHeadersToAdd: readonly HeaderValueOption[];
  readonly requestHeadersToRemove: readonly string[];
  readonly responseHeadersToAdd: readonly HeaderValueOption[];
  readonly responseHeadersToRemove: readonly string[];
  readonly hostRewriteLiteral?: string;
}

/** `envoy.config.route.v3.RouteAction.MaxStreamDuration`. */
export interface MaxStreamDuration {
  readonly maxStreamDuration?: Duration;
  readonly grpcTimeoutHeaderMax?: Duration;
  readonly grpcTimeoutHeaderOffset?: Duration;
}

/** `envoy.config.route.v3.RetryPolicy`. */
export interface RetryPolicy {
  readonly retryOn: string;
  readonly numRetries?: Wrapped<number>;
  readonly retryPriority?: NamedExtension;
  readonly retryHostPredicate: readonly NamedExtension[];
  readonly hostSelectionRetryMaxAttempts: Int64;
  readonly perTryTimeout?: Duration;
  readonly retriableStatusCodes: readonly number[];
  readonly retryBackOff?: RetryBackOff;
}

/** `envoy.config.route.v3.RetryPolicy.RetryBackOff`. */
export interface RetryBackOff {
  readonly baseInterval?: Duration;
  /** Defaults to ten times `baseInterval`. */
  readonly maxInterval?: Duration;
}

/**
 * `envoy.extensions.retry.priority.previous_priorities.v3.PreviousPrioritiesConfig`. Sends retries
 * to a priority that has not been tried.
 */
export interface PreviousPriorities {
  /** Number of attempts after which the priorities tried so far are excluded. */
  readonly updateFrequency: number;
}
