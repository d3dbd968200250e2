/** Messages of Envoy's `fault` and `cors` HTTP filters, limited to the fields that Pinnace sets. */
import type { Duration, Wrapped } from "./common.ts";
import type { FractionalPercent } from "./config_source.ts";
import type { StringMatcher } from "./matcher.ts";
import type { RuntimeFraction } from "./route.ts";

/** `envoy.extensions.filters.http.fault.v3.HTTPFault`. */
export interface HttpFault {
  readonly delay?: FaultDelay;
  readonly abort?: FaultAbort;
}

/** `envoy.extensions.filters.common.fault.v3.FaultDelay`. */
export interface FaultDelay {
  readonly fixedDelay?: Duration;
  readonly percentage?: FractionalPercent;
}

/** `envoy.extensions.filters.http.fault.v3.FaultAbort`: one of `httpStatus` and `grpcStatus`. */
export interface FaultAbort {
  readonly httpStatus?: number;
  readonly grpcStatus?: number;
  readonly percentage?: FractionalPercent;
}

/** `envoy.extensions.filters.http.cors.v3.CorsPolicy`. */
export interface HttpCors {
  readonly allowOriginStringMatch: readonly StringMatcher[];
  /** This and the next two fields are comma-separated lists. */
  readonly allowMethods: string;
  readonly allowHeaders: string;
  readonly exposeHeaders: string;
  /** In seconds. */
  readonly maxAge: string;
  readonly allowCredentials?: Wrapped<boolean>;
  readonly filterEnabled?: RuntimeFraction;
  /** Whether preflight requests from a disallowed origin are forwarded upstream. */
  readonly forwardNotMatchingPreflights?: Wrapped<boolean>;
}
