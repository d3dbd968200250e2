/**
 * Translates services for Envoy: an outbound listener per port, a route configuration per HTTP
 * port, and clusters with endpoints for each service and subset.
 */
import { runToCompletion } from "../../../base/util/run_to_completion.ts";
import type { Resource } from "../../../base/model/resource.ts";
import type { Service, ServicePort } from "../../../base/model/service.ts";
import type { XdsTypeName } from "../../../base/model/xds_type.ts";
import {
  type Assembled,
  type Contribution,
  endpointsTranslator,
  type OwnedPart,
  type Part,
  type Translator,
  type ViewFinding,
  type ViewIssue,
} from "../translator.ts";
import type { ServedService, Traffic, ViewContext } from "../served_service.ts";
import { mayCarryHttp, protocolClass } from "../shared/names.ts";
import {
  destinations,
  isHidden,
  omissionFinding,
  unservedFindings,
  usesDns,
} from "../shared/served_parts.ts";
import { streamTargets } from "../shared/streams.ts";
import {
  destinationsByHost,
  type MissingTarget,
  missingTargets,
  type RoutedService,
} from "../shared/targets.ts";
import { clustersOf } from "./cluster.ts";
import { assembleListener } from "./listener.ts";
import { boundPort, listenerName, type ListenerPart, listenerParts } from "./listener_part.ts";
import { servableTraffic } from "./servable_traffic.ts";
import {
  anyHostPart,
  otherHostsPart,
  RouteAssembler,
  type RoutePart,
  routePart,
  routesName,
  TCP_CATCH_ALL,
} from "./route.ts";
import { virtualServiceOrigin } from "../rules/omission.ts";

/** A service's part of a shared listener or route configuration. */
export type EnvoyPart = ListenerPart | RoutePart;

class EnvoyTranslator implements Translator<EnvoyPart> {
  readonly #routes = new RouteAssembler();

  contribute(served: ServedService, context: ViewContext): Contribution<EnvoyPart> {
    return new EnvoyService(served, context, false).contribution();
  }

  assemble(...inputs: Parameters<EnvoyTranslator["assembleSteps"]>): Assembled {
    return runToCompletion(this.assembleSteps(...inputs));
  }

  *assembleSteps(
    type: XdsTypeName,
    name: string,
    parts: readonly OwnedPart<EnvoyPart>[],
    context: ViewContext,
  ): Generator<void, Assembled> {
    if (type === "RouteConfiguration") {
      const routes = parts.filter((part): part is OwnedPart<RoutePart> =>
        part.data.kind === "routes"
      );
      return yield* this.#routes.assembleSteps(name, routes, context);
    }
    const listening = parts.filter((part): part is OwnedPart<ListenerPart> =>
      part.data.kind !== "routes"
    );
    return assembleListener(name, listening, context);
  }
}

export const envoyTranslator: Translator<EnvoyPart> = new EnvoyTranslator();

export const envoyEndpointsTranslator: Translator<EnvoyPart> = endpointsTranslator(
  (served, context) => new EnvoyService(served, context, true).contribution(),
);

/** Builds the contribution of one service, port by port. */
class EnvoyService {
  readonly #served: ServedService;
  readonly #context: ViewContext;
  readonly #endpointsOnly: boolean;
  readonly #traffic: Traffic;
  readonly #clusters: Resource[] = [];
  readonly #assignments: Resource[] = [];
  readonly #parts: Part<EnvoyPart>[] = [];
  readonly #missing: MissingTarget[] = [];
  readonly #missingMirrors: MissingTarget[] = [];
  /** Keyed by rule and message, so that a problem on several ports is reported once. */
  readonly #findings = new Map<string, ViewFinding>();

  constructor(served: ServedService, context: ViewContext, endpointsOnly: boolean) {
    this.#served = served;
    this.#endpointsOnly = endpointsOnly;
    this.#context = context;
    const { traffic, refused } = servableTraffic(served.traffic);
    this.#traffic = traffic;
    for (const { text, origin } of refused) {
      this.#report({
        rule: "view/match",
        message: `Envoy rejects ${text}: requests that might satisfy the match fail`,
        origin,
      });
    }
  }

  /** Adds the supported ports of each of the service's destinations. */
  #addPorts(): void {
    const all = destinations(this.#served.service)
      .map((service) => ({ ...service, ports: this.#servablePorts(service) }));
    const routesOnly = this.#served.routesOnly && { routesOnly: this.#served.routesOnly };
    const others = destinationsByHost(
      this.#traffic,
      routesOnly === undefined ? all : [],
      (other) =>
        destinations(other).map((service) => ({
          ...service,
          ports: service.ports.filter((port) => !unservable(service, port, this.#context)),
        })),
    );
    for (const [index, service] of all.entries()) {
      const routed = { service, traffic: this.#traffic, others, ...routesOnly };
      const primary = index === 0 && this.#served.secondary === undefined;
      for (const port of service.ports) this.#addPort(routed, port, primary);
    }
  }

  #servablePorts(service: Service): readonly ServicePort[] {
    return service.ports.filter((port) => {
      const problem = unservable(service, port, this.#context);
      if (problem !== undefined) this.#report(problem);
      return problem === undefined;
    });
  }

  #addPort(routed: RoutedService, port: ServicePort, primary: boolean): void {
    if (routed.routesOnly === undefined) this.#addClusters(routed, port);
    if (this.#endpointsOnly) return;
    const { parts, missing, unrouted = [] } = listenerParts(routed, port, primary, this.#context);
    this.#missing.push(...missing);
    for (const host of unrouted) this.#reportUnrouted(host, port);
    for (const part of parts) this.#add("Listener", listenerName(port.number), part);
    if (!primary && protocolClass(port) === "tcp") this.#reportSecondary(routed, port);
    const tcp = parts.find((part) => part.kind === "tcp");
    const catchAll = tcp?.anyAddress === true;
    const routes = routesName(port.number);
    if (!mayCarryHttp(port)) {
      if (catchAll) this.#add("RouteConfiguration", routes, TCP_CATCH_ALL);
      return;
    }
    if (routed.service.resolution === "DYNAMIC_DNS") this.#reportHostPort(port);
    const routing = routePart(routed, port, this.#context);
    this.#missing.push(...routing.missing);
    this.#missingMirrors.push(...routing.missingMirrors);
    for (const one of routing.refused) this.#report(omissionFinding("Envoys", one));
    this.#add("RouteConfiguration", routes, routing.part);
    if (catchAll) {
      this.#add("RouteConfiguration", routes, otherHostsPart(routed, port, this.#context));
    } else if (tcp?.httpRoutes !== undefined) {
      this.#add("RouteConfiguration", tcp.httpRoutes, anyHostPart(routing.part));
    }
  }

  /** Reports a later host of an entry whose TCP connections should go elsewhere than the first's. */
  #reportSecondary({ service, traffic }: RoutedService, port: ServicePort): void {
    const hasOwnEndpoint = service.endpoints !== this.#served.service.endpoints;
    if (!hasOwnEndpoint && streamTargets(service, traffic, port) === undefined) return;
    this.#report({
      rule: "view/port-taken",
      message:
        `TCP connections for ${
          service.hosts[0]
        } on port ${port.number} are routed like those for ` +
        "the first host, because TCP carries no host name; move it to a service with its own addresses",
    });
  }

  #addClusters(routed: RoutedService, port: ServicePort): void {
    const built = clustersOf(routed, port, this.#context, this.#endpointsOnly);
    this.#clusters.push(...built.clusters);
    this.#assignments.push(...built.assignments);
    for (const issue of built.issues) this.#report(issue);
  }

  #reportUnrouted(host: string, { number }: ServicePort): void {
    const by = this.#served.traffic.virtualService;
    this.#report({
      rule: "view/server-name",
      message: `TLS connections for ${host} on port ${number} are not served: no tls route of ` +
        `VirtualService ${by} matches that name; add a route that lists it in sniHosts`,
      origin: virtualServiceOrigin(this.#served.traffic, "tls", "sniHosts"),
    });
  }

  /** HTTP clients put any port other than 80 in `Host`, and Envoy connects to that port. */
  #reportHostPort({ number, targetPort = number }: ServicePort): void {
    if (number === 80 || targetPort === number) return;
    this.#report({
      rule: "view/dynamic-dns-port",
      message: `requests with port ${number} in Host go to that port instead of targetPort ` +
        `${targetPort}, because resolution DYNAMIC_DNS uses the port in the request`,
    });
  }

  contribution(): Contribution<EnvoyPart> {
    if (!isHidden(this.#served.service)) this.#addPorts();
    return {
      resources: { Cluster: this.#clusters, ClusterLoadAssignment: this.#assignments },
      parts: this.#parts,
      lookUps: [],
      findings: [
        ...this.#findings.values(),
        ...missingTargets(this.#served.key, this.#missing, this.#missingMirrors),
        ...unservedFindings(this.#served),
      ],
    };
  }

  #add(type: Part<EnvoyPart>["type"], name: string, data: EnvoyPart): void {
    const { place } = this.#served;
    this.#parts.push({ type, name, data: place === undefined ? data : { ...data, place } });
  }

  #report(issue: ViewIssue): void {
    this.#findings.set(`${issue.rule} ${issue.message}`, { key: this.#served.key, ...issue });
  }
}

/** Returns the reason that a port cannot be served, or undefined if it can be. */
function unservable(
  service: Service,
  port: ServicePort,
  context: ViewContext,
): ViewIssue | undefined {
  const kind = protocolClass(port);
  if (kind === "udp") {
    return {
      rule: "view/udp",
      message: `UDP port ${port.number} is not served: xDS clients get only TCP ports`,
    };
  }
  const bound = boundPort(port.number, context);
  if (bound > 65535) {
    return {
      rule: "view/port-offset",
      message: `port ${port.number} is not served: with envoy.portOffset ` +
        `${context.envoy.portOffset} the listener would be on port ${bound}`,
    };
  }
  if (kind === "tcp" && service.resolution === "DYNAMIC_DNS") {
    return {
      rule: "view/dynamic-dns-tcp",
      message: `TCP port ${port.number} is not served: resolution DYNAMIC_DNS needs a ` +
        "protocol that carries the host name, such as HTTP or TLS",
    };
  }
  if (usesDns(service) && service.endpoints.some(({ address }) => address.includes("*"))) {
    return {
      rule: "view/wildcard-dns",
      message: `${service.hosts[0]} cannot be resolved: add endpoints to the service, ` +
        "or use resolution NONE or DYNAMIC_DNS",
    };
  }
  return undefined;
}
