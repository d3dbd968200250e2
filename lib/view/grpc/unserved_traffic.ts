/**
 * What rules ask for and gRPC programs do not do: only what all of their libraries do is served.
 *
 * @module
 */
import { unservedAsks } from "../rules/route_asks.ts";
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

/** What of the traffic rules these clients do not get, each as a text for a person. */
export function unservedTraffic(traffic: Traffic): string[] {
  const { http, virtualService } = traffic;
  const parts = http.flatMap(({ asks }) => {
    if (asks === undefined) return [];
    const faults: string[] = [];
    if (asks.fault !== undefined) faultOf(asks.fault, (what) => faults.push(what));
    const retries = asks.retries === undefined ? [] : grpcRetries(asks.retries).unserved;
    return [...faults, ...retries.map((what) => `${what} of the retries`)].map((what) =>
      `${what} (${asks.of}, VirtualService ${virtualService})`
    );
  });
  return [
    ...unservedAsks(traffic, ASKS),
    ...parts,
    ...unservedPolicies(traffic, (setting) => SETTINGS.has(setting)),
  ];
}
