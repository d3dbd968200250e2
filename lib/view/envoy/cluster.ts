/**
 * Clusters as Envoy has them: one for each port of a service, and one for each subset of it.
 *
 * @module
 */
import type { Resource } from "../../model/resource.ts";
import type { Service, ServicePort } from "../../model/service.ts";
import {
  type Cluster,
  clusterCodec,
  clusterLoadAssignmentCodec,
  forwardProxyClusterCodec,
  type Partially,
} from "../../wire/messages.ts";
import type { ViewContext } from "../served_service.ts";
import { clusterName } from "../shared/names.ts";
import { endpointsWith } from "../shared/served_parts.ts";
import type { Directed } from "../shared/targets.ts";
import { viewResource } from "../shared/view_resource.ts";
import { policyFor } from "../rules/traffic_policies.ts";
import { type Assigned, assignmentOf, type Oddity } from "./endpoint.ts";
import { ADS, DNS_CACHE } from "./extensions.ts";
import { connecting, thresholdsOf } from "./connection_pool.ts";
import { balance, choiceOf, leavingOut, outlierOf } from "./load_balancing.ts";
import { isPassthrough } from "./passthrough.ts";
import { unservedOddities } from "./unserved_oddities.ts";
import { httpOptions, transportSocket, type Upstream } from "./upstream.ts";

/** The clusters of one port. */
export interface Clusters {
  readonly clusters: readonly Resource[];
  /** Endpoints of those that Envoy asks for apart. */
  readonly assignments: readonly Resource[];
  readonly oddities: readonly Oddity[];
}

/** The cluster of all endpoints of a port and those of its subsets. */
export function clustersOf(
  { service, traffic }: Directed,
  port: ServicePort,
  context: ViewContext,
): Clusters {
  const parts: [string, Service["endpoints"]][] = [["", service.endpoints]];
  for (const [subset, labels] of traffic.subsets) {
    parts.push([subset, endpointsWith(service.endpoints, labels)]);
  }
  const assignments: Resource[] = [];
  const oddities: Oddity[] = [];
  const policies = traffic.policies?.get(service.hosts[0]!);
  const clusters = parts.map(([subset, endpoints]) => {
    const name = clusterName(service.hosts[0]!, port.number, subset);
    const upstream = { service, port, policy: policyFor(policies, port.number, subset) };
    if (upstream.policy !== undefined) {
      oddities.push(...unservedOddities(upstream.policy, service, policies!.of, subset));
    }
    const assigned = assignmentOf(service, port, endpoints, name);
    oddities.push(...assigned.oddities);
    if (isPassthrough(upstream.policy)) return passedOn(name, upstream, context);
    if (service.resolution === "STATIC") {
      assignments.push(viewResource(clusterLoadAssignmentCodec, name, assigned.assignment));
    }
    if (service.resolution === "DNS_ROUND_ROBIN" && assigned.size > 1) oddities.push(ONE_ONLY);
    return viewResource(clusterCodec, name, {
      name,
      ...common(upstream, context),
      ...discovery(upstream, assigned),
    });
  });
  return { clusters, assignments, oddities };
}

const ONE_ONLY: Oddity = {
  rule: "view/round-robin-endpoints",
  message: "with resolution DNS_ROUND_ROBIN only the first endpoint is used; use DNS for several",
};

/** The cluster of what goes on to where it was meant to go, as a DestinationRule says. */
function passedOn(name: string, upstream: Upstream, context: ViewContext): Resource {
  return viewResource(clusterCodec, name, {
    name,
    ...common(upstream, context),
    type: "ORIGINAL_DST",
    lbPolicy: "CLUSTER_PROVIDED",
  });
}

function common(upstream: Upstream, { envoy }: ViewContext): Partially<Cluster> {
  const { service, policy } = upstream;
  return {
    circuitBreakers: { thresholds: [thresholdsOf(policy)] },
    outlierDetection: leavingOut(service, outlierOf(service, policy)),
    ...connecting(policy?.connectionPool),
    typedExtensionProtocolOptions: httpOptions(upstream),
    transportSocket: transportSocket(upstream, envoy.trustedCa),
  };
}

/** How endpoints are found, and one of them chosen. */
function discovery(upstream: Upstream, assigned: Assigned): Partially<Cluster> {
  const { service, port, policy } = upstream;
  const chosen = {
    ...choiceOf(policy?.loadBalancer),
    commonLbConfig: balance(service, outlierOf(service, policy)),
  };
  switch (service.resolution) {
    case "STATIC":
      return {
        type: "EDS",
        edsClusterConfig: { edsConfig: ADS },
        ...chosen,
      };
    case "DNS":
    case "DNS_ROUND_ROBIN":
      return { ...lookUp(service, assigned), ...chosen };
    case "NONE":
      return {
        type: "ORIGINAL_DST",
        lbPolicy: "CLUSTER_PROVIDED",
        originalDstLbConfig: port.targetPort === undefined
          ? undefined
          : { upstreamPortOverride: { value: port.targetPort } },
      };
    case "DYNAMIC_DNS":
      return {
        clusterType: {
          name: "envoy.clusters.dynamic_forward_proxy",
          typedConfig: forwardProxyClusterCodec.pack({
            dnsCacheConfig: DNS_CACHE,
            // Else Envoy takes no options of HTTP, and none of TLS but those by which it checks the name
            // that was asked for; the service's own names are checked instead.
            allowInsecureClusterOptions: true,
          }),
        },
        lbPolicy: "CLUSTER_PROVIDED",
      };
  }
}

function lookUp(service: Service, { assignment, size }: Assigned): Partially<Cluster> {
  // A cluster to look up has to have a name.
  if (size === 0) return { type: "STATIC", loadAssignment: assignment };
  const dns = { dnsLookupFamily: "V4_PREFERRED", respectDnsTtl: true } as const;
  return service.resolution === "DNS"
    ? { type: "STRICT_DNS", loadAssignment: assignment, ...dns }
    : { type: "LOGICAL_DNS", loadAssignment: firstOf(assignment), ...dns };
}

function firstOf(assignment: Assigned["assignment"]): Assigned["assignment"] {
  const [group] = assignment.endpoints!;
  const [endpoint] = group!.lbEndpoints!;
  return { ...assignment, endpoints: [{ ...group, lbEndpoints: [endpoint!] }] };
}
