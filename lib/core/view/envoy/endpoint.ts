/** Builds Envoy load assignments. */
import type { Service, ServicePort } from "../../../base/model/service.ts";
import type { Address, ClusterLoadAssignment, Partially } from "../../../base/wire/messages.ts";
import { isIpAddress } from "../shared/resolve_endpoints.ts";
import { usesDns } from "../shared/served_parts.ts";
import {
  type EndpointAddress,
  type EndpointGroup,
  groupEndpoints,
  type WeightedEndpoint,
} from "../shared/group_endpoints.ts";
import type { ViewIssue } from "../translator.ts";

/** A cluster's load assignment and the problems found while building it. */
export interface LoadAssignment {
  readonly assignment: Partially<ClusterLoadAssignment>;
  /** Number of endpoints. */
  readonly size: number;
  readonly issues: readonly ViewIssue[];
}

/**
 * The overprovisioning factor, in percent. Envoy multiplies a priority's healthy fraction by it to
 * decide how much traffic that priority can take. Envoy 1.40 excludes draining endpoints from the
 * fraction. A version that counts them would, at the default of 140, start to fail over once a
 * third of the preferred locality drained.
 */
const OVERPROVISIONING_FACTOR = 100_000;

/** The longest Unix socket path that Linux accepts, in bytes. */
const MAX_PATH = 107;

/** Builds the load assignment for some or all endpoints of a service port. */
export function assignmentOf(
  service: Service,
  port: ServicePort,
  endpoints: Service["endpoints"],
  name: string,
): LoadAssignment {
  const { groups, repeated, drainIgnored } = groupEndpoints(service, port, endpoints);
  const issues: ViewIssue[] = [];
  const unusable = (place: EndpointAddress) => !isUsable(place, usesDns(service));
  let kept = groups;
  if (groups.some(({ endpoints }) => endpoints.some(({ place }) => unusable(place)))) {
    const all = groups.flatMap(({ endpoints }) => endpoints);
    issues.push(unusableEndpoints(all.filter(({ place }) => unusable(place)), usesDns(service)));
    kept = withoutGaps(
      groups.map((group) => without(group, unusable)).filter((one) => one.endpoints.length > 0),
    );
  }
  if (repeated.length > 0) {
    issues.push({
      rule: "view/repeated-endpoint",
      message: `${repeated.join(", ")} is listed more than once; the first entry is used`,
    });
  }
  if (drainIgnored) {
    issues.push({
      rule: "view/drain-ignored",
      message: `drain is ignored on port ${port.number}: it would leave no endpoints, ` +
        "or fewer than minHealthy",
    });
  }
  const several = kept.some(({ priority }) => priority > 0);
  return {
    assignment: {
      clusterName: name,
      endpoints: kept.map(localityEndpoints),
      policy: several ? { overprovisioningFactor: { value: OVERPROVISIONING_FACTOR } } : undefined,
    },
    size: kept.reduce((sum, group) => sum + group.endpoints.length, 0),
    issues,
  };
}

function without(
  group: EndpointGroup,
  unusable: (place: EndpointAddress) => boolean,
): EndpointGroup {
  const endpoints = group.endpoints.filter(({ place }) => !unusable(place));
  if (endpoints.length === group.endpoints.length) return group;
  return { ...group, endpoints, weight: endpoints.reduce((sum, { weight }) => sum + weight, 0) };
}

/** Renumbers the priorities so that they are contiguous. */
function withoutGaps(groups: readonly EndpointGroup[]): EndpointGroup[] {
  const priorities = [...new Set(groups.map(({ priority }) => priority))];
  return groups.map((group) => ({ ...group, priority: priorities.indexOf(group.priority) }));
}

/** Whether Envoy accepts the address. One invalid endpoint makes it reject the whole cluster. */
function isUsable(place: EndpointAddress, isDns: boolean): boolean {
  if (place.kind === "pipe") {
    return !isDns && place.path !== "" && encoder.encode(place.path).length <= MAX_PATH;
  }
  if (isDns) return !place.address.includes("*") && place.address !== "";
  return isIpAddress(place.address);
}

function unusableEndpoints(dropped: readonly WeightedEndpoint[], isDns: boolean): ViewIssue {
  const texts = dropped.map(({ place }) => place.kind === "pipe" ? place.path : place.address);
  const expected = isDns
    ? "a DNS name or an IP address"
    : `an IP address, or a Unix socket with a path of up to ${MAX_PATH} bytes`;
  return {
    rule: "view/endpoint-address",
    message: `${texts.join(", ")} is omitted: with this resolution an endpoint must be ${expected}`,
  };
}

function localityEndpoints({ locality, priority, weight, endpoints }: EndpointGroup) {
  return {
    locality,
    priority,
    loadBalancingWeight: { value: weight },
    lbEndpoints: endpoints.map(({ place, weight, draining }) => ({
      endpoint: { address: addressOf(place) },
      loadBalancingWeight: { value: weight },
      healthStatus: draining ? "DRAINING" as const : undefined,
    })),
  };
}

function addressOf(place: EndpointAddress): Partially<Address> {
  return place.kind === "pipe"
    ? { pipe: { path: place.path } }
    : { socketAddress: { address: place.address, portValue: place.port } };
}

const encoder = new TextEncoder();
