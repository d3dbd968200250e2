/**
 * Translates services for proxyless Dubbo applications, which use `xds://HOST:PORT` as their
 * registry. They get one constant Listener, one RouteConfiguration with a virtual host per service,
 * and each service's endpoints. Dubbo does not request clusters.
 */
import type { Contribution, Part, Translator, ViewFinding } from "../translator.ts";
import { DUBBO_ROUTES, dubboListener } from "./listener.ts";
import { type DubboHost, dubboRoutes } from "./routes.ts";
import type { Addresses, Endpoint, Service, ServicePort } from "../../../base/model/service.ts";
import type { Resource } from "../../../base/model/resource.ts";
import { unservedRouteFeatures } from "../rules/unserved_route_features.ts";
import type { ServedService } from "../served_service.ts";
import { domainsOf } from "../shared/domains.ts";
import { resolveEndpoints } from "../shared/resolve_endpoints.ts";
import { clusterName, protocolClass } from "../shared/names.ts";
import { type EndpointGroup, groupEndpoints } from "../shared/group_endpoints.ts";
import {
  destinations,
  endpointsWith,
  isHidden,
  needsDnsFallback,
  unservedFindings,
} from "../shared/served_parts.ts";
import {
  destinationsByHost,
  type MissingTarget,
  missingTargets,
  type RoutedService,
} from "../shared/targets.ts";
import { unservedPolicies } from "../rules/unserved_policies.ts";
import { skippedTcpRoutes } from "../shared/streams.ts";
import { dubboDestination, followsHttpRoutes } from "./destination.ts";
import { dubboEndpoints, withoutDraining } from "./endpoints.ts";
import { Findings, isRpcPort } from "./findings.ts";
import { isMetadataPort, metadataFindings } from "./metadata.ts";
import { type Omission, virtualServiceOrigin } from "../rules/omission.ts";

export const dubboTranslator: Translator<DubboHost | undefined> = {
  standing() {
    return {
      resources: { Listener: [dubboListener()] },
      // The RouteConfiguration must exist even without services.
      parts: [{ type: "RouteConfiguration", name: DUBBO_ROUTES, data: undefined }],
    };
  },

  contribute(served, _context, addresses) {
    return new DubboApplication(served, addresses).contribution();
  },

  assemble(_type, name, parts, { namespace }) {
    const hosts = parts.flatMap(({ key, data }) => data === undefined ? [] : [{ key, data }]);
    return dubboRoutes(name, hosts, namespace);
  },
};

/** Translates a service into a Dubbo application that has a provider at each endpoint. */
class DubboApplication {
  readonly #served: ServedService;
  readonly #addresses: Addresses;
  readonly #endpoints: Resource[] = [];
  readonly #parts: Part<DubboHost>[] = [];
  readonly #lookUps = new Set<string>();
  readonly #findings: Findings;
  readonly #missing: MissingTarget[] = [];

  constructor(served: ServedService, addresses: Addresses) {
    this.#served = served;
    this.#addresses = addresses;
    this.#findings = new Findings(served.key);
  }

  contribution(): Contribution<DubboHost> {
    const { service, routesOnly } = this.#served;
    const hidden = isHidden(service);
    if (!hidden && !routesOnly && service.hosts.length > 0) this.#serve(reachable(service));
    return {
      resources: { ClusterLoadAssignment: this.#endpoints },
      parts: this.#parts,
      lookUps: [...this.#lookUps],
      findings: hidden ? [] : this.#all(),
    };
  }

  #all(): ViewFinding[] {
    return [
      ...unservedFindings(this.#served, "Dubbo applications", this.#unserved()),
      ...missingTargets(this.#served.key, this.#missing),
      ...this.#findings.all(),
    ];
  }

  /** Describes the unsupported rule features. Dubbo supports only route destinations. */
  #unserved(): Omission[] {
    const { service, traffic, routesOnly } = this.#served;
    // Dubbo calls applications by name, so route-only entries are not served.
    if (routesOnly) {
      const hosts = service.hosts.join(", ");
      return [{
        text: `the routes of VirtualService ${traffic.virtualService} for ${hosts}, ` +
          "which no service declares",
        origin: virtualServiceOrigin(traffic, "hosts"),
        missing: service.hosts.map((host) => ({ host })),
      }];
    }
    const ports = service.ports.filter((port) => followsHttpRoutes(traffic, port));
    return [
      ...unservedRouteFeatures(traffic),
      ...unservedPolicies(traffic, () => false),
      ...skippedTcpRoutes({ hosts: service.hosts, ports }, traffic),
    ];
  }

  #serve(service: Service): void {
    const ports = servedPorts(service);
    const port = providedPort(ports);
    const { traffic, allPorts = service.ports } = this.#served;
    // Of several services with the same hosts, the one with the preferred port gets those names.
    const hasHosts = providedPort(allPorts)?.number === port?.number;
    this.#findings.checkService(hasHosts ? { ...service, ports: allPorts } : service, port);
    if (port === undefined || service.hosts.length === 0) return;
    const all = destinations({ ...service, ports });
    const others = destinationsByHost(traffic, all, servedAs);
    for (const destination of all) {
      this.#provide({ service: destination, traffic, others }, port, hasHosts);
      for (const other of ports) this.#addExtraClusters(destination, other, port);
    }
  }

  /** Adds the service's virtual host and its endpoints. */
  #provide(routed: RoutedService, port: ServicePort, hasHosts: boolean): void {
    const { service } = routed;
    const host = service.hosts[0]!;
    const destination = dubboDestination(routed, port);
    this.#missing.push(...destination.missing);
    for (const { rule, message, origin } of destination.findings) {
      this.#findings.add(rule, message, origin);
    }
    const domains = domainsOf(service, []).filter(({ text }) =>
      !text.includes("*") && (hasHosts || !service.hosts.includes(text.toLowerCase()))
    );
    const data = {
      name: hasHosts ? host : `${host}:${port.number}`,
      domains,
      cluster: destination.cluster,
    };
    this.#parts.push({ type: "RouteConfiguration", name: DUBBO_ROUTES, data });
    const groups = this.#cluster(service, port, "", destination.endpoints);
    this.#findings.checkEndpoints(groups);
    for (const [rule, message] of metadataFindings(service, groups)) {
      this.#findings.add(rule, message);
    }
  }

  /** Adds the endpoints of other ports and of subsets, which only other services' routes use. */
  #addExtraClusters(service: Service, port: ServicePort, provided: ServicePort): void {
    if (port !== provided) this.#cluster(service, port, "", service.endpoints);
    for (const [subset, labels] of this.#served.traffic.subsets) {
      this.#cluster(service, port, subset, endpointsWith(service.endpoints, labels));
    }
  }

  /** Adds the endpoints of a cluster and returns them. */
  #cluster(
    service: Service,
    port: ServicePort,
    subset: string,
    members: readonly Endpoint[],
  ): readonly EndpointGroup[] {
    const sockets = members.filter(({ address }) => !address.startsWith("unix://"));
    if (sockets.length < members.length) this.#findings.unix();
    const placement = groupEndpoints(
      service,
      port,
      resolveEndpoints(sockets, this.#addresses, this.#lookUps),
    );
    this.#findings.checkGrouping(placement);
    const groups = withoutDraining(placement.groups);
    const name = clusterName(service.hosts[0]!, port.number, subset);
    this.#endpoints.push(dubboEndpoints(name, groups));
    return groups;
  }
}

/** Applies the DNS fallback. Wildcard hosts cannot be resolved, so it drops them. */
function reachable(service: Service): Service {
  if (!needsDnsFallback(service)) return service;
  return {
    ...service,
    resolution: "DNS",
    hosts: service.hosts.filter((host) => !host.includes("*")),
  };
}

function servedPorts({ ports }: Service): readonly ServicePort[] {
  return ports.filter((port) => protocolClass(port) !== "udp");
}

/** Returns another service as Dubbo clients see it, or nothing if it has no usable port. */
function servedAs(other: Service): readonly Service[] {
  const service = reachable(other);
  const ports = servedPorts(service);
  return providedPort(ports) === undefined ? [] : destinations({ ...service, ports });
}

/**
 * Picks the one port to serve, because Dubbo would count each port as a separate instance. Prefers
 * the first GRPC or HTTP2 port, then the first HTTP port, then the first TCP port, which the older
 * `dubbo` protocol uses.
 */
function providedPort(ports: readonly ServicePort[]): ServicePort | undefined {
  const provided = ports.filter((port) => !isMetadataPort(port));
  return provided.find(isRpcPort) ??
    provided.find((port) => protocolClass(port) === "http") ??
    provided.find((port) => protocolClass(port) === "tcp");
}
