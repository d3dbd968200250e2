/**
 * For the workaround in `core/safety/dns_placement.ts`: reads the DNS endpoints that a cluster has
 * for a host, and whether a rule with `failoverPriority` applies to them. No I/O.
 */
import { cachedByIdentity } from "../../../base/util/cached_by_identity.ts";
import { coveringHosts } from "../../../core/convert/analysis/visibility_index.ts";
import { namespaceOf } from "../../../base/model/resource.ts";
import { workloadsKey } from "./index_keys.ts";
import type { ObjectIndex } from "./object_index.ts";
import { isGone, type LiveObject } from "./objects.ts";
import { mappings, SELECTOR_KEY } from "./spec_summary.ts";
import { liveRulesFor } from "../workloads/label_users.ts";
import type { DnsEndpoint } from "../../../core/safety/dns_placement.ts";

/**
 * The annotation of a DestinationRule whose `failoverPriority` waits. It makes the other sites of a
 * shared host leave out their endpoints' localities, as the field itself would.
 */
export const AWAITS_KEY = "pinnace/awaits-one-group";

/** Whether a rule for a host has `failoverPriority`, or is about to get it. */
export function expectsPriorities(objects: ObjectIndex, host: string, domain: string): boolean {
  return [...coveringHosts(host)].flatMap((pattern) => liveRulesFor(objects, pattern, domain))
    .some(({ rule, annotations }) => rule!.hasPriorities || AWAITS_KEY in annotations);
}

/** Returns only Pinnace's entries, because the index keeps no `spec` of other objects. */
export function dnsEntriesFor(objects: ObjectIndex, host: string): LiveObject[] {
  return [...objects.find(host)].filter(isDnsEntry);
}

export function isDnsEntry(live: LiveObject): boolean {
  return live.isDns === true && live.owner !== undefined && !isGone(live);
}

/** Returns the key of the generated WorkloadEntries that an entry selects, if it has any. */
export function selectedKeyOf({ name, selector }: LiveObject): string | undefined {
  const id = selector?.[SELECTOR_KEY];
  return id && workloadsKey(namespaceOf(name), id);
}

/** Returns an entry's inline endpoints, or else the generated WorkloadEntries that it selects. */
export function endpointsOf(
  entry: LiveObject,
  workloadsFor: (key: string) => Iterable<LiveObject>,
): readonly DnsEndpoint[] {
  const key = selectedKeyOf(entry);
  return key === undefined ? inlineEndpoints(entry) : Array.from(workloadsFor(key), endpointOf);
}

export function endpointOf(workload: LiveObject): DnsEndpoint {
  return JSON.parse(workload.spec);
}

const inlineEndpoints = cachedByIdentity(({ spec, isDns }: LiveObject): readonly DnsEndpoint[] => {
  return isDns ? mappings(JSON.parse(spec).endpoints) : [];
});
