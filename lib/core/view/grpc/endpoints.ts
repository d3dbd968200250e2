/** Builds ClusterLoadAssignment resources for gRPC clients. */
import ipaddr from "ipaddr.js";
import type { Resource } from "../../../base/model/resource.ts";
import {
  clusterLoadAssignmentCodec,
  type LbEndpoint,
  type LocalityLbEndpoints,
  type Partially,
} from "../../../base/wire/messages.ts";
import type { EndpointGroup, WeightedEndpoint } from "../shared/group_endpoints.ts";
import { viewResource } from "../shared/view_resource.ts";

/**
 * Builds a ClusterLoadAssignment. Every endpoint must have an IP address. Set `ring` if the cluster
 * uses ring hash load balancing.
 */
export function grpcEndpoints(
  name: string,
  groups: readonly EndpointGroup[],
  ring = false,
): Resource {
  const endpoints = ring
    ? groups.map(ringLocality)
    : groups.every(hasOneWeight)
    ? groups.map((group) => weightedLocality(group.locality, group.priority, group.endpoints))
    : splitByWeight(groups);
  return viewResource(clusterLoadAssignmentCodec, name, { clusterName: name, endpoints });
}

function hasOneWeight({ endpoints }: EndpointGroup): boolean {
  return endpoints.every(({ weight }) => weight === endpoints[0]!.weight);
}

/** Uses locality weight 1, because a ring multiplies each endpoint's weight by its locality's. */
function ringLocality(
  { locality, priority, endpoints }: EndpointGroup,
): Partially<LocalityLbEndpoints> {
  return {
    locality,
    priority,
    loadBalancingWeight: { value: 1 },
    lbEndpoints: endpoints.map(lbEndpoint),
  };
}

/** Identifies a locality within a priority. Clients reject duplicates. */
function keyOf({ locality: { region, zone, subZone }, priority }: LocalityOf): string {
  return JSON.stringify([priority, region, zone, subZone]);
}

type LocalityOf = Pick<EndpointGroup, "locality" | "priority">;

/**
 * Splits each group into one locality per endpoint weight. gRPC clients pick a locality by weight
 * but use round robin within it, ignoring endpoint weights.
 */
function splitByWeight(groups: readonly EndpointGroup[]): Partially<LocalityLbEndpoints>[] {
  const taken = new Set(groups.map(keyOf));
  return groups.flatMap((group) =>
    [...Map.groupBy(group.endpoints, ({ weight }) => weight)].sort(([a], [b]) => a - b)
      .map(([weight, endpoints], index) => {
        const locality = index === 0 ? group.locality : extraLocality(group, weight, taken);
        return weightedLocality(locality, group.priority, endpoints);
      })
  );
}

/** Builds a locality whose endpoints all have the same weight. */
function weightedLocality(
  locality: EndpointGroup["locality"],
  priority: number,
  endpoints: readonly WeightedEndpoint[],
): Partially<LocalityLbEndpoints> {
  // Clients ignore a locality that has no weight, and all its endpoints.
  const value = endpoints[0]!.weight * (countActive(endpoints) || endpoints.length);
  return {
    locality,
    priority,
    loadBalancingWeight: { value },
    lbEndpoints: endpoints.map(lbEndpoint),
  };
}

/** Returns an unused locality derived from the group's own, and adds it to `taken`. */
function extraLocality(
  { locality, priority }: LocalityOf,
  weight: number,
  taken: Set<string>,
): EndpointGroup["locality"] {
  const { subZone } = locality;
  for (let count = 1;; count++) {
    const suffix = `(weight ${weight}${count === 1 ? "" : `, ${count}`})`;
    const extra = { ...locality, subZone: subZone === "" ? suffix : `${subZone} ${suffix}` };
    const key = keyOf({ locality: extra, priority });
    if (taken.has(key)) continue;
    taken.add(key);
    return extra;
  }
}

/** Counts the endpoints that are not draining. Only they may add to the locality's weight. */
function countActive(endpoints: readonly WeightedEndpoint[]): number {
  return endpoints.filter(({ draining }) => !draining).length;
}

function lbEndpoint({ place, weight, draining }: WeightedEndpoint): Partially<LbEndpoint> {
  if (place.kind !== "socket") throw new Error(`not an IP address: ${place.path}`);
  const { address, port } = place;
  return {
    endpoint: { address: { socketAddress: { address: canonicalIp(address), portValue: port } } },
    healthStatus: draining ? "DRAINING" : undefined,
    loadBalancingWeight: { value: weight },
  };
}

/** Returns the canonical form of an IP address. */
function canonicalIp(address: string): string {
  return ipaddr.IPv6.isValid(address) ? ipaddr.IPv6.parse(address).toString() : address;
}
