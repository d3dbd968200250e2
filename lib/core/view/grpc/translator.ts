/**
 * Translates services for proxyless gRPC clients (`xds:///HOST:PORT`). A service gets a Listener
 * for each name, a RouteConfiguration for each port, and a Cluster with endpoints for each port and
 * subset.
 *
 * These clients request resources by name and reject a response that uses an unsupported feature.
 * The output is therefore limited to what C-core, grpc-go, grpc-java and grpc-js-xds all support.
 */
import type { Addresses, Endpoint, Service, ServicePort } from "../../../base/model/service.ts";
import type { Resource } from "../../../base/model/resource.ts";
import { routeConfigurationCodec } from "../../../base/wire/messages.ts";
import {
  type Contribution,
  endpointsTranslator,
  type Part,
  type Translator,
} from "../translator.ts";
import type { ServedService } from "../served_service.ts";
import { resolveDomains } from "../shared/domains.ts";
import { isIpAddress, optionalLookUp, resolveEndpoints } from "../shared/resolve_endpoints.ts";
import { clusterName, protocolClass } from "../shared/names.ts";
import {
  type EndpointAddress,
  type EndpointGroup,
  groupEndpoints,
  type WeightedEndpoint,
} from "../shared/group_endpoints.ts";
import { destinations, endpointsWith, isHidden, needsDnsFallback } from "../shared/served_parts.ts";
import { destinationsByHost, type RoutedService } from "../shared/targets.ts";
import { viewResource } from "../shared/view_resource.ts";
import { type ClusterPolicy, policyFor } from "../rules/traffic_policies.ts";
import { anyRouteUses } from "../rules/route_features.ts";
import { dnsCluster, edsCluster, hashHeader } from "./clusters.ts";
import { grpcEndpoints } from "./endpoints.ts";
import { Findings } from "./findings.ts";
import { type GrpcListener, grpcListener, listenerParts } from "./listeners.ts";
import { emptyClusterName, grpcRoutes, routesName, usesEmptyCluster } from "./routes.ts";

export const grpcTranslator: Translator<GrpcListener> = {
  contribute(served, _context, addresses) {
    return new GrpcService(served, addresses, false).contribution();
  },

  assemble(_type, name, parts, { namespace }) {
    if (parts.length === 1) return { resource: grpcListener(name, parts[0]!.data), findings: [] };
    const claims = parts.map(({ key, data }) => ({
      key,
      domains: [{ text: name, rank: data.rank }],
    }));
    const resolved = resolveDomains(claims, namespace, `target xds:///${name}`);
    const winner = parts[resolved.granted.findIndex((names) => names.length > 0)]!;
    return { resource: grpcListener(name, winner.data), findings: resolved.findings };
  },
};

export const grpcEndpointsTranslator: Translator<GrpcListener> = endpointsTranslator(
  (served, _context, addresses) => new GrpcService(served, addresses, true).contribution(),
);

/** Builds the contribution of one service. */
class GrpcService {
  readonly #served: ServedService;
  readonly #addresses: Addresses;
  readonly #endpointsOnly: boolean;
  readonly #clusters: Resource[] = [];
  readonly #endpoints: Resource[] = [];
  readonly #routes: Resource[] = [];
  readonly #parts: Part<GrpcListener>[] = [];
  readonly #lookUps = new Set<string>();
  readonly #findings: Findings;

  constructor(served: ServedService, addresses: Addresses, endpointsOnly: boolean) {
    this.#served = served;
    this.#endpointsOnly = endpointsOnly;
    this.#addresses = addresses;
    this.#findings = new Findings(served);
  }

  contribution(): Contribution<GrpcListener> {
    const service = dialable(this.#served.service);
    const hidden = isHidden(service);
    if (!hidden && service.hosts.length > 0) this.#serve(service);
    return {
      resources: {
        Cluster: this.#clusters,
        ClusterLoadAssignment: this.#endpoints,
        RouteConfiguration: this.#routes,
      },
      parts: this.#parts,
      lookUps: [...this.#lookUps],
      findings: hidden ? [] : this.#findings.all(),
    };
  }

  #serve(service: Service): void {
    const { traffic, routesOnly, allPorts = service.ports } = this.#served;
    const fault = anyRouteUses(traffic.http, "fault");
    const all = destinations(service);
    const own = routesOnly === undefined ? all : [];
    const others = destinationsByHost(traffic, own, (other) => destinations(dialable(other)));
    const only = routesOnly && { routesOnly };
    for (const destination of all) {
      if (!this.#endpointsOnly) {
        this.#parts.push(...listenerParts(destination, allPorts.filter(isDialable), fault));
      }
      for (const port of destination.ports) {
        this.#port({ service: destination, traffic, others, ...only }, port);
      }
    }
  }

  #port(routed: RoutedService, port: ServicePort): void {
    const { service, traffic } = routed;
    // A rule can lead to the empty cluster, which has endpoints too.
    const hasRules = traffic.http.length + traffic.streams.length > 0;
    if (hasRules || !this.#endpointsOnly) this.#route(routed, port);
    if (routed.routesOnly !== undefined) return;
    this.#cluster(service, port, "", service.endpoints);
    for (const [subset, labels] of traffic.subsets) {
      this.#cluster(service, port, subset, endpointsWith(service.endpoints, labels));
    }
  }

  #route(routed: RoutedService, port: ServicePort): void {
    const { service } = routed;
    const built = grpcRoutes(routed, port);
    this.#findings.unsupported(built.unsupported);
    this.#findings.missing(built.missing);
    if (!this.#endpointsOnly) {
      const name = routesName(service, port.number);
      this.#routes.push(viewResource(routeConfigurationCodec, name, built.message));
    }
    if (usesEmptyCluster(built, service, port.number)) {
      this.#edsCluster(emptyClusterName(service, port.number), []);
    }
  }

  #cluster(
    service: Service,
    port: ServicePort,
    subset: string,
    members: readonly Endpoint[],
  ): void {
    const name = clusterName(service.hosts[0]!, port.number, subset);
    const policies = this.#served.traffic.policies?.get(service.hosts[0]!);
    const policy = policyFor(policies, port.number, subset);
    const sockets = members.filter(({ address }) => !address.startsWith("unix://"));
    if (sockets.length < members.length) this.#findings.unix();
    const declared = groupEndpoints(service, port, sockets);
    this.#findings.repeated(declared.repeated);
    const only = onlyEndpoint(declared.groups);
    const isOneName = only !== undefined && !only.draining && isDnsName(only);
    const records = isOneName ? this.#severalRecords(service, only.place) : undefined;
    if (isOneName && records === undefined) {
      if (!this.#endpointsOnly) this.#clusters.push(dnsCluster(name, only.place, policy));
      return;
    }
    const resolved = records
      ? resolveEndpoints(sockets, { get: () => records }, new Set())
      : resolveEndpoints(sockets, this.#addresses, this.#lookUps);
    const placement = resolved === sockets ? declared : groupEndpoints(service, port, resolved);
    if (placement.drainIgnored) this.#findings.drainIgnored();
    this.#edsCluster(name, placement.groups, policy);
  }

  /**
   * A client that resolves a name itself calls only one of its records. One address of each family is
   * probably one machine. https://github.com/grpc/proposal/blob/master/A37-xds-aggregate-and-logical-dns-clusters.md
   */
  #severalRecords({ resolution }: Service, place: EndpointAddress): readonly string[] | undefined {
    if (resolution === "DNS_ROUND_ROBIN" || place.kind !== "socket") return undefined;
    const lookUp = optionalLookUp(place.address);
    this.#lookUps.add(lookUp);
    const records = this.#addresses.get(lookUp) ?? [];
    const families = new Set(records.map((address) => address.includes(":")));
    return records.length > families.size ? records : undefined;
  }

  #edsCluster(name: string, groups: readonly EndpointGroup[], policy?: ClusterPolicy): void {
    if (!this.#endpointsOnly) this.#clusters.push(edsCluster(name, policy));
    this.#endpoints.push(grpcEndpoints(name, groups, hashHeader(policy) !== undefined));
  }
}

/** Restricts a service to dialable hosts and supported ports. */
function dialable(service: Service): Service {
  const hosts = service.hosts.filter((host) => !host.includes("*"));
  const ports = service.ports.filter(isDialable);
  const resolution = needsDnsFallback(service) ? "DNS" : service.resolution;
  return { ...service, hosts, ports, resolution };
}

function isDialable(port: ServicePort): boolean {
  return protocolClass(port) !== "udp";
}

/** Returns the endpoint if there is exactly one. */
function onlyEndpoint(groups: readonly EndpointGroup[]): WeightedEndpoint | undefined {
  const endpoints = groups.length === 1 ? groups[0]!.endpoints : [];
  return endpoints.length === 1 ? endpoints[0] : undefined;
}

/** Whether the endpoint's address is a DNS name. */
function isDnsName({ place }: WeightedEndpoint): boolean {
  return place.kind === "socket" && !isIpAddress(place.address);
}
