/** Builds Cluster resources for gRPC clients. */
import type { Resource } from "../../../base/model/resource.ts";
import { type Cluster, clusterCodec, type Partially } from "../../../base/wire/messages.ts";
import type { EndpointAddress } from "../shared/group_endpoints.ts";
import type { ClusterPolicy } from "../rules/traffic_policies.ts";
import { viewResource } from "../shared/view_resource.ts";

/** The minimum hash ring size, unless a DestinationRule sets one. */
const DEFAULT_RING_SIZE = 1024;

/** The largest ring size that every gRPC library accepts. */
const MAX_RING_SIZE = 8 * 1024 * 1024;

/** Returns the consistent hash header, or undefined if there is none that gRPC clients can use. */
export function hashHeader(policy: ClusterPolicy | undefined): string | undefined {
  const name = policy?.loadBalancer?.consistentHash?.httpHeaderName?.toLowerCase();
  return name === undefined || !/^[a-z0-9_.-]+$/.test(name) || name.endsWith("-bin")
    ? undefined
    : name;
}

/** Disables the default limit of 1024 concurrent calls, above which clients fail calls. */
const NO_LIMIT = 2 ** 32 - 1;

/** Builds a cluster whose endpoints come from EDS under the same name. */
export function edsCluster(name: string, policy?: ClusterPolicy): Resource {
  return clusterOf(name, policy, {
    type: "EDS",
    edsClusterConfig: { edsConfig: { ads: {}, resourceApiVersion: "V3" } },
  });
}

/** Builds a cluster with a single DNS name that each client resolves itself. */
export function dnsCluster(name: string, place: EndpointAddress, policy?: ClusterPolicy): Resource {
  if (place.kind !== "socket") throw new Error(`not a DNS name: ${place.path}`);
  const socketAddress = { address: place.address, portValue: place.port };
  const loadAssignment = {
    clusterName: name,
    endpoints: [{ lbEndpoints: [{ endpoint: { address: { socketAddress } } }] }],
  };
  return clusterOf(name, policy, { type: "LOGICAL_DNS", loadAssignment });
}

function clusterOf(
  name: string,
  policy: ClusterPolicy | undefined,
  discovery: Partially<Cluster>,
): Resource {
  const maxRequests = policy?.connectionPool?.http?.http2MaxRequests ?? 0;
  return viewResource(clusterCodec, name, {
    name,
    ...discovery,
    ...lbPolicyOf(policy),
    circuitBreakers: {
      thresholds: [{ maxRequests: { value: maxRequests > 0 ? maxRequests : NO_LIMIT } }],
    },
  });
}

function lbPolicyOf(policy: ClusterPolicy | undefined): Partially<Cluster> {
  if (hashHeader(policy) === undefined) return { lbPolicy: "ROUND_ROBIN" };
  const { ringHash, minimumRingSize } = policy!.loadBalancer!.consistentHash!;
  const size = Number(ringHash?.minimumRingSize || minimumRingSize || DEFAULT_RING_SIZE);
  return {
    lbPolicy: "RING_HASH",
    ringHashLbConfig: { minimumRingSize: { value: Math.min(size, MAX_RING_SIZE) } },
  };
}
