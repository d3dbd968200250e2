/**
 * Builds ClusterLoadAssignment resources for Dubbo. Dubbo treats all addresses equally, whatever
 * their health, weight, priority or locality.
 */
import type { Resource } from "../../../base/model/resource.ts";
import {
  clusterLoadAssignmentCodec,
  type LocalityLbEndpoints,
  type Partially,
} from "../../../base/wire/messages.ts";
import type { EndpointGroup, WeightedEndpoint } from "../shared/group_endpoints.ts";
import { viewResource } from "../shared/view_resource.ts";

/** Removes draining endpoints, and groups that become empty. */
export function withoutDraining(groups: readonly EndpointGroup[]): readonly EndpointGroup[] {
  return groups.flatMap((group) => {
    const endpoints = group.endpoints.filter(({ draining }) => !draining);
    if (endpoints.length === 0) return [];
    const weight = endpoints.reduce((sum, endpoint) => sum + endpoint.weight, 0);
    return [{ ...group, endpoints, weight }];
  });
}

/** Builds a ClusterLoadAssignment. Every endpoint must have an IP address and not be draining. */
export function dubboEndpoints(name: string, groups: readonly EndpointGroup[]): Resource {
  return viewResource(clusterLoadAssignmentCodec, name, {
    clusterName: name,
    endpoints: groups.map(localityOf),
  });
}

function localityOf(
  { locality, weight, endpoints }: EndpointGroup,
): Partially<LocalityLbEndpoints> {
  return {
    locality,
    loadBalancingWeight: { value: weight },
    lbEndpoints: endpoints.map(lbEndpoint),
  };
}

function lbEndpoint({ place, weight }: WeightedEndpoint) {
  if (place.kind !== "socket") throw new Error(`not an IP address: ${place.path}`);
  const socketAddress = { address: place.address, portValue: place.port };
  return { endpoint: { address: { socketAddress } }, loadBalancingWeight: { value: weight } };
}
