/**
 * Reports traffic rules that gRPC clients do not get. Only features that every gRPC library
 * supports are served.
 */
import { unservedRouteFeatures } from "../rules/unserved_route_features.ts";
import type { Traffic } from "../served_service.ts";
import { faultOf } from "../shared/faults.ts";
import { unservedPolicies } from "../rules/unserved_policies.ts";
import { grpcRetries } from "./retries.ts";

const SUPPORTED_FEATURES: ReadonlySet<string> = new Set(["fault", "retries"]);

const SUPPORTED_SETTINGS: ReadonlySet<string> = new Set([
  "connectionPool.http.http2MaxRequests",
  "loadBalancer.consistentHash.httpHeaderName",
  "loadBalancer.consistentHash.ringHash",
  "loadBalancer.consistentHash.minimumRingSize",
]);

/** Describes the unsupported parts of the traffic rules, for use in findings. */
export function unservedTraffic(traffic: Traffic): string[] {
  const { http, virtualService } = traffic;
  const parts = http.flatMap(({ features }) => {
    if (features === undefined) return [];
    const faults: string[] = [];
    if (features.fault !== undefined) faultOf(features.fault, (what) => faults.push(what));
    const retries = features.retries === undefined ? [] : grpcRetries(features.retries).unserved;
    return [...faults, ...retries.map((what) => `the retry setting ${what}`)].map((what) =>
      `${what} (${features.of}, VirtualService ${virtualService})`
    );
  });
  return [
    ...unservedRouteFeatures(traffic, SUPPORTED_FEATURES),
    ...parts,
    ...unservedPolicies(traffic, (setting) => SUPPORTED_SETTINGS.has(setting)),
  ];
}
