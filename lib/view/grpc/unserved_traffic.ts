/**
 * Reports traffic rules that gRPC clients do not get. Only features that every gRPC library
 * supports are served.
 *
 * @module
 */
import { unservedAsks } from "../rules/unserved_route_features.ts";
import type { Traffic } from "../served_service.ts";
import { faultOf } from "../shared/faults.ts";
import { unservedPolicies } from "../rules/unserved_policies.ts";
import { grpcRetries } from "./retries.ts";

const ASKS: ReadonlySet<string> = new Set(["fault", "retries"]);

const SETTINGS: ReadonlySet<string> = new Set([
  "connectionPool.http.http2MaxRequests",
  "loadBalancer.consistentHash.httpHeaderName",
  "loadBalancer.consistentHash.ringHash",
  "loadBalancer.consistentHash.minimumRingSize",
]);

/** Describes the unsupported parts of the traffic rules, for use in findings. */
export function unservedTraffic(traffic: Traffic): string[] {
  const { http, virtualService } = traffic;
  const parts = http.flatMap(({ asks }) => {
    if (asks === undefined) return [];
    const faults: string[] = [];
    if (asks.fault !== undefined) faultOf(asks.fault, (what) => faults.push(what));
    const retries = asks.retries === undefined ? [] : grpcRetries(asks.retries).unserved;
    return [...faults, ...retries.map((what) => `the retry setting ${what}`)].map((what) =>
      `${what} (${asks.of}, VirtualService ${virtualService})`
    );
  });
  return [
    ...unservedAsks(traffic, ASKS),
    ...parts,
    ...unservedPolicies(traffic, (setting) => SETTINGS.has(setting)),
  ];
}
