/** Builds the per-route config of Envoy's fault injection and CORS filters. */
import {
  type Any,
  type CorsPolicy,
  type HttpCors,
  httpCorsCodec,
  httpFaultCodec,
  type Partially,
  type StringMap,
  type StringMatcher,
} from "../../../base/wire/messages.ts";
import type { RouteFeatures } from "../rules/route_features.ts";
import { FAULT_FILTER, faultOf } from "../shared/faults.ts";
import { envoyPattern } from "../shared/pattern.ts";
import { regexMatcher } from "./regex_matchers.ts";
import type { OnOmission } from "../rules/omission.ts";

export const CORS_FILTER = "envoy.filters.http.cors";

/** Returns a route's HTTP filter configs by filter name, or undefined if it needs none. */
export function perFilterConfig(
  { fault, corsPolicy }: RouteFeatures,
  onUnsupported: OnOmission,
): StringMap<Any> | undefined {
  const faultConfig = fault && faultOf(fault, onUnsupported);
  if (faultConfig === undefined && corsPolicy === undefined) return undefined;
  return {
    ...(faultConfig === undefined ? {} : { [FAULT_FILTER]: httpFaultCodec.pack(faultConfig) }),
    ...(corsPolicy === undefined
      ? {}
      : { [CORS_FILTER]: httpCorsCodec.pack(corsOf(corsPolicy, onUnsupported)) }),
  };
}

function corsOf(cors: CorsPolicy, onUnsupported: OnOmission): Partially<HttpCors> {
  const { allowOrigins, allowOrigin, maxAge, unmatchedPreflights } = cors;
  const origins = allowOrigins.length > 0
    ? allowOrigins.flatMap((origin) => originOf(origin, onUnsupported))
    : allowOrigin.map((exact) => exact === "*" ? ANY_ORIGIN : { exact });
  return {
    allowOriginStringMatch: origins,
    allowMethods: cors.allowMethods.join(","),
    allowHeaders: cors.allowHeaders.join(","),
    exposeHeaders: cors.exposeHeaders.join(","),
    maxAge: maxAge === undefined ? "" : String(maxAge.seconds),
    allowCredentials: cors.allowCredentials,
    filterEnabled: { defaultValue: { numerator: 100, denominator: "HUNDRED" } },
    forwardNotMatchingPreflights: { value: unmatchedPreflights !== "IGNORE" },
  };
}

const ANY_ORIGIN: Partially<StringMatcher> = { safeRegex: { regex: ".*" } };

/** Converts an allowed origin. One whose regex Envoy would reject is dropped. */
function originOf(
  { exact, prefix, regex }: CorsPolicy["allowOrigins"][number],
  onUnsupported: OnOmission,
): Partially<StringMatcher>[] {
  if (exact !== undefined) return [exact === "*" ? ANY_ORIGIN : { exact }];
  if (prefix !== undefined) return [prefix === "" ? ANY_ORIGIN : { prefix }];
  const pattern = regex === undefined || regex === "" ? undefined : envoyPattern(regex);
  if (pattern !== undefined) return [{ safeRegex: regexMatcher(pattern) }];
  onUnsupported(`the corsPolicy origin ${JSON.stringify(regex ?? "")}`, "corsPolicy", "regex");
  return [];
}
