/**
 * Faults and what pages of other origins may ask, as Envoy's filters take them.
 *
 * @module
 */
import {
  type CorsPolicy,
  type HttpCors,
  httpCorsCodec,
  httpFaultCodec,
  type Partially,
  type StringMap,
  type StringMatcher,
} from "../../wire/messages.ts";
import type { Any } from "../../wire/messages/common.ts";
import type { RouteAsks } from "../rules/route_asks.ts";
import { FAULT_FILTER, faultOf } from "../shared/faults.ts";
import { envoyPattern } from "../shared/pattern.ts";

/** Name of the filter that answers what pages of other origins ask. */
export const CORS_FILTER = "envoy.filters.http.cors";

/** What the route says to HTTP filters, by their names; undefined: nothing. */
export function filterSettings(
  { fault, corsPolicy }: RouteAsks,
  refuse: (what: string) => void,
): StringMap<Any> | undefined {
  const made = fault && faultOf(fault, refuse);
  if (made === undefined && corsPolicy === undefined) return undefined;
  return {
    ...(made === undefined ? {} : { [FAULT_FILTER]: httpFaultCodec.pack(made) }),
    ...(corsPolicy === undefined
      ? {}
      : { [CORS_FILTER]: httpCorsCodec.pack(corsOf(corsPolicy, refuse)) }),
  };
}

function corsOf(cors: CorsPolicy, refuse: (what: string) => void): Partially<HttpCors> {
  const { allowOrigins, allowOrigin, maxAge, unmatchedPreflights } = cors;
  const origins = allowOrigins.length > 0
    ? allowOrigins.flatMap((origin) => originOf(origin, refuse))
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

/** An origin with an expression that Envoy refuses is not allowed. */
function originOf(
  { exact, prefix, regex }: CorsPolicy["allowOrigins"][number],
  refuse: (what: string) => void,
): Partially<StringMatcher>[] {
  if (exact !== undefined) return [exact === "*" ? ANY_ORIGIN : { exact }];
  if (prefix !== undefined) return [prefix === "" ? ANY_ORIGIN : { prefix }];
  const pattern = regex === undefined || regex === "" ? undefined : envoyPattern(regex);
  if (pattern !== undefined) return [{ safeRegex: { regex: pattern } }];
  refuse(`the origin ${JSON.stringify(regex ?? "")} of its corsPolicy`);
  return [];
}
