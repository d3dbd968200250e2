/** Builds Envoy clusters: one for each service port, and one for each subset on that port. */
import type { Resource } from "../../../base/model/resource.ts";
import type { Service, ServicePort } from "../../../base/model/service.ts";
import { formatHostPort } from "../../../base/util/host_port.ts";
import {
  type Cluster,
  clusterCodec,
  clusterLoadAssignmentCodec,
  forwardProxyClusterCodec,
  type Partially,
} from "../../../base/wire/messages.ts";
import { reachesBind } from "../own_listeners.ts";
import type { ViewContext } from "../served_service.ts";
import { endpointPort } from "../shared/group_endpoints.ts";
import { clusterName } from "../shared/names.ts";
import { endpointsWith } from "../shared/served_parts.ts";
import type { DestinationHost, RoutedService } from "../shared/targets.ts";
import { viewResource } from "../shared/view_resource.ts";
import { type ClusterPolicy, policyFor } from "../rules/traffic_policies.ts";
import { assignmentOf, type LoadAssignment } from "./endpoint.ts";
import { ADS, DNS_CACHE } from "./extensions.ts";
import { connectOptions, thresholdsOf } from "./connection_pool.ts";
import { commonLbConfigOf, lbPolicyOf, outlierDetectionOf, outlierOf } from "./load_balancing.ts";
import { policyIssues } from "./policy_issues.ts";
import { httpOptions, transportSocket, type Upstream } from "./upstream.ts";
import type { ViewIssue } from "../translator.ts";

/** The clusters of one port. */
export interface Clusters {
  readonly clusters: readonly Resource[];
  /** The load assignments of the EDS clusters. */
  readonly assignments: readonly Resource[];
  readonly issues: readonly ViewIssue[];
}

/** Builds the default cluster and the subset clusters of a port, or only their endpoints. */
export function clustersOf(
  { service, traffic }: RoutedService,
  port: ServicePort,
  context: ViewContext,
  endpointsOnly: boolean,
): Clusters {
  const { usable, issues } = withoutOwnListener(service, port, context);
  const parts: [string, Service["endpoints"]][] = [["", usable]];
  for (const [subset, labels] of traffic.subsets) {
    parts.push([subset, endpointsWith(usable, labels)]);
  }
  const clusters: Resource[] = [];
  const assignments: Resource[] = [];
  const policies = traffic.policies?.get(service.hosts[0]!);
  for (const [subset, endpoints] of parts) {
    const name = clusterName(service.hosts[0]!, port.number, subset);
    const upstream = { service, port, policy: policyFor(policies, port.number, subset) };
    if (upstream.policy !== undefined) {
      issues.push(...policyIssues(upstream, policies!.of, subset));
    }
    const isClosed = needsMeshCertificate(upstream.policy);
    const assigned = isClosed ? noEndpoints(name) : assignmentOf(service, port, endpoints, name);
    issues.push(...assigned.issues);
    const passthrough = !isClosed && isPassthrough(upstream.policy);
    if (!passthrough && service.resolution === "STATIC") {
      assignments.push(viewResource(clusterLoadAssignmentCodec, name, assigned.assignment));
    }
    if (!passthrough && service.resolution === "DNS_ROUND_ROBIN" && assigned.size > 1) {
      issues.push(FIRST_ENDPOINT_ONLY);
    }
    if (endpointsOnly) continue;
    clusters.push(viewResource(clusterCodec, name, {
      name,
      ...common(upstream, context),
      ...(passthrough ? PASSTHROUGH : discovery(upstream, assigned)),
    }));
  }
  return { clusters, assignments, issues };
}

function withoutOwnListener(
  { endpoints }: Service,
  port: ServicePort,
  { envoy: { bind }, loopingPorts = [] }: ViewContext,
): { readonly usable: Service["endpoints"]; readonly issues: ViewIssue[] } {
  if (loopingPorts.length === 0) return { usable: endpoints, issues: [] };
  const { looping = [], usable = [] } = Object.groupBy(
    endpoints,
    (one) =>
      reachesBind(one.address, bind) && loopingPorts.includes(endpointPort(one, port) ?? 0)
        ? "looping"
        : "usable",
  );
  const issues = looping.map((one) => ({
    rule: "view/own-listener",
    message:
      `${formatHostPort(one.address, endpointPort(one, port)!)} is omitted, because that is ` +
      "Envoy's own listener; set `envoy.portOffset`, or move the backend to another port",
  }));
  return { usable, issues };
}

/** Only the mesh issues such a certificate, and without one Envoy would connect in plaintext. */
function needsMeshCertificate(policy: ClusterPolicy | undefined): boolean {
  return policy?.tls?.mode === "ISTIO_MUTUAL";
}

function noEndpoints(clusterName: string): LoadAssignment {
  return { assignment: { clusterName }, size: 0, issues: [] };
}

const FIRST_ENDPOINT_ONLY: ViewIssue = {
  rule: "view/round-robin-endpoints",
  message: "resolution DNS_ROUND_ROBIN uses only the first endpoint; use DNS for several",
};

/** The original destination cluster of a DestinationRule that sets `PASSTHROUGH`. */
const PASSTHROUGH: Partially<Cluster> = { type: "ORIGINAL_DST", lbPolicy: "CLUSTER_PROVIDED" };

function common(upstream: Upstream, { envoy }: ViewContext): Partially<Cluster> {
  const { policy } = upstream;
  return {
    circuitBreakers: { thresholds: [thresholdsOf(policy)] },
    outlierDetection: outlierDetectionOf(upstream),
    ...connectOptions(policy?.connectionPool),
    typedExtensionProtocolOptions: httpOptions(upstream),
    transportSocket: transportSocket(upstream, envoy.trustedCa),
  };
}

/** Returns the cluster's service discovery and load balancing settings. */
function discovery(upstream: Upstream, assigned: LoadAssignment): Partially<Cluster> {
  const { service, port, policy } = upstream;
  // With these resolutions, Envoy would find endpoints by itself.
  if (needsMeshCertificate(policy) && service.resolution !== "STATIC") {
    return { type: "STATIC", loadAssignment: assigned.assignment };
  }
  const balancing = {
    ...lbPolicyOf(policy?.loadBalancer),
    commonLbConfig: commonLbConfigOf(service, outlierOf(upstream)),
  };
  switch (service.resolution) {
    case "STATIC":
      return {
        type: "EDS",
        edsClusterConfig: { edsConfig: ADS },
        ...balancing,
      };
    case "DNS":
    case "DNS_ROUND_ROBIN":
      return { ...dnsDiscovery(service, assigned), ...balancing };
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
            // Without this, Envoy rejects HTTP options, and TLS options other than those that
            // validate the requested name. The service's own names are validated instead.
            allowInsecureClusterOptions: true,
          }),
        },
        lbPolicy: "CLUSTER_PROVIDED",
      };
  }
}

function dnsDiscovery(service: Service, { assignment, size }: LoadAssignment): Partially<Cluster> {
  // A DNS cluster needs at least one name to resolve.
  if (size === 0) return { type: "STATIC", loadAssignment: assignment };
  const dns = { dnsLookupFamily: "V4_PREFERRED", respectDnsTtl: true } as const;
  return service.resolution === "DNS"
    ? { type: "STRICT_DNS", loadAssignment: assignment, ...dns }
    : { type: "LOGICAL_DNS", loadAssignment: firstOf(assignment), ...dns };
}

function firstOf(assignment: LoadAssignment["assignment"]): LoadAssignment["assignment"] {
  const [group] = assignment.endpoints!;
  const [endpoint] = group!.lbEndpoints!;
  return { ...assignment, endpoints: [{ ...group, lbEndpoints: [endpoint!] }] };
}

/** Whether the service, or any that its routes lead to, has an original destination cluster. */
export function usesOriginalDst({ service, traffic, others }: RoutedService): boolean {
  return [{ ...traffic, services: [service] }, ...others?.values() ?? []].some(
    hasOriginalDstCluster,
  );
}

function hasOriginalDstCluster({ services, subsets, policies }: DestinationHost): boolean {
  return services.some(({ resolution, hosts, ports }) => {
    if (resolution === "NONE") return true;
    const own = policies?.get(hosts[0]!);
    return own !== undefined &&
      ports.some(({ number }) =>
        ["", ...subsets.keys()].some((subset) => isPassthrough(policyFor(own, number, subset)))
      );
  });
}

function isPassthrough(policy: ClusterPolicy | undefined): boolean {
  return policy?.loadBalancer?.simple === "PASSTHROUGH";
}
