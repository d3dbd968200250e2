/** Extracts the facts for analysis from a resource. This runs once per resource. */
import { isHttp } from "../rules/protocols.ts";
import { isPlainTcp, listsVirtualIp } from "../../../base/model/auto_address.ts";
import type { ServiceTraits } from "../../../base/model/conversion.ts";
import { fullHost } from "../../../base/model/full_host.ts";
import { backendOf, TLS_ANNOTATION } from "../../../base/model/port_tls.ts";
import { type Resource, REVISION_LABEL } from "../../../base/model/resource.ts";
import { TUNNEL_ANNOTATION } from "../../../base/model/tunnel.ts";
import { type KindName, type SpecByKind, specCodec } from "../../../base/wire/istio.ts";
import type * as istio from "../../../base/wire/istio.ts";
import {
  type ClientTLSSettings,
  mcpResourceCodec,
  type StringMap,
  type TrafficPolicy,
} from "../../../base/wire/messages.ts";
import { replacementOfLegacyName } from "../rules/virtual_service/gateway_names.ts";
import type { Path } from "../../../base/util/value_path.ts";
import { backendFacts, certificateNamesOf, workloadEntryFacts } from "./backend_facts.ts";
import { retryDeadlineOf, settingFacts, virtualHostsOf } from "./call_facts.ts";
import type {
  DestinationFact,
  Encryption,
  FactContext,
  Facts,
  PolicyFacts,
  RouteFacts,
  ServerFacts,
  ServerHost,
  SpecString,
  TrafficFacts,
} from "./facts.ts";

type SpecFacts = Omit<Facts, "kind" | "namespace" | "name" | "exportTo"> & {
  readonly exportTo?: readonly string[];
};

interface ReadContext {
  readonly namespace: string;
  readonly qualifyHost: (host: string) => string;
  readonly labels: StringMap;
  readonly annotations: StringMap;
  readonly traits: ServiceTraits;
}

type Readers = {
  readonly [K in KindName]?: (spec: SpecByKind[K], context: ReadContext) => SpecFacts;
};

const READERS: Readers = {
  ServiceEntry: entryFacts,
  WorkloadEntry: (spec, context) => {
    const labels = { ...spec.labels, ...context.labels };
    return { labels, ...workloadEntryFacts({ ...spec, labels }) };
  },
  WorkloadGroup: ({ metadata, template }) => ({
    labels: { ...metadata?.labels, ...template?.labels },
  }),
  VirtualService: (spec, context) => ({
    exportTo: spec.exportTo,
    route: routeFacts(spec, context),
  }),
  DestinationRule: (spec, context) => ({
    exportTo: spec.exportTo,
    policy: policyFacts(spec, context),
  }),
  Gateway: ({ servers, selector }, context) => ({
    gateway: {
      selector,
      servers: servers.map((server, index) => serverFacts(server, index, context)),
    },
  }),
  Sidecar: ({ workloadSelector }) => ({ selects: workloadSelector?.labels ?? {} }),
  PeerAuthentication: ({ selector }) => ({ selects: selector?.matchLabels ?? {} }),
  ProxyConfig: ({ selector }) => ({ selects: selector?.matchLabels ?? {} }),
  // With a target reference it applies to a Gateway or service, not to the namespace's workloads.
  Telemetry: ({ selector, targetRef, targetRefs }) =>
    targetRef === undefined && targetRefs.length === 0
      ? { selects: selector?.matchLabels ?? {} }
      : {},
};

/** Decodes an `istio.mcp.v1alpha1.Resource` of the given kind and returns its facts. */
export function factsOf(
  kind: KindName,
  resource: Resource,
  { domain }: FactContext,
  traits: ServiceTraits = {},
): Facts {
  const slash = resource.name.indexOf("/");
  const namespace = resource.name.slice(0, slash);
  const identity = { kind, namespace, name: resource.name.slice(slash + 1) };
  const read = READERS[kind] as ((spec: unknown, context: ReadContext) => SpecFacts) | undefined;
  if (read === undefined) return { ...identity, exportTo: [] };
  const { metadata, body } = mcpResourceCodec.decode(resource.bytes);
  const spec = specCodec(kind).decode(body!.value);
  const context: ReadContext = {
    namespace,
    qualifyHost: (host) => fullHost(host, namespace, domain),
    labels: metadata?.labels ?? {},
    annotations: metadata?.annotations ?? {},
    traits,
  };
  const revision = context.labels[REVISION_LABEL];
  return {
    exportTo: [],
    ...read(spec, context),
    ...identity,
    ...(revision === undefined ? {} : { revision }),
  };
}

function policyFacts(spec: istio.DestinationRule, { qualifyHost }: ReadContext): PolicyFacts {
  const { host, subsets, trafficPolicy, workloadSelector } = spec;
  return {
    host: { path: ["host"], text: qualifyHost(host) },
    written: host,
    subsets: subsets.map(({ name, labels, trafficPolicy }) => ({
      name,
      labels,
      ...(trafficPolicy && { traffic: trafficFacts(trafficPolicy) }),
    })),
    ...(trafficPolicy && { traffic: trafficFacts(trafficPolicy) }),
    isSelective: workloadSelector !== undefined,
    settings: settingFacts(spec),
  };
}

function trafficFacts({ tls, tunnel, portLevelSettings }: TrafficPolicy): TrafficFacts {
  return {
    encryption: tunnel === undefined ? encryptionOf(tls) : "wrapped",
    ports: portLevelSettings.map(({ port, tls }) => [port?.number ?? 0, encryptionOf(tls)]),
  };
}

function encryptionOf(tls: ClientTLSSettings | undefined): Encryption | undefined {
  if (tls === undefined) return undefined;
  if (tls.mode === "DISABLE") return "disabled";
  return tls.mode === "ISTIO_MUTUAL" ? "wrapped" : "originated";
}

function routeFacts(spec: istio.VirtualService, context: ReadContext): RouteFacts {
  const { hosts, gateways, http, tcp, tls } = spec;
  const gatewayRefs = gateways.length === 0 ? [{ path: ["gateways"], text: "mesh" }] : gateways.map(
    (text, index): SpecString => ({
      path: ["gateways", index],
      text: qualifyGateway(text, context),
    }),
  );
  return {
    hosts: hosts.map((host, index) => ({
      path: ["hosts", index],
      text: context.qualifyHost(host),
    })),
    gateways: gatewayRefs,
    isHttpOnly: tcp.length + tls.length === 0,
    targets: [
      ...http.flatMap((route, index) =>
        limitedBy(route.match, httpTargets(route, ["http", index], context), context)
      ),
      ...tcp.flatMap(({ route, match }, index) =>
        limitedBy(match, routeTargets(route, ["tcp", index], context), context)
      ),
      ...tls.flatMap(({ route, match }, index) =>
        limitedBy(match, routeTargets(route, ["tls", index], context), context)
      ),
    ],
    delegates: http.flatMap(({ delegate }, index): SpecString[] =>
      delegate === undefined ? [] : [{
        path: ["http", index, "delegate"],
        text: `${delegate.namespace || context.namespace}/${delegate.name}`,
      }]
    ),
  };
}

function entryFacts(
  spec: istio.ServiceEntry,
  { labels, annotations, traits }: ReadContext,
): SpecFacts {
  const { hosts, ports, exportTo, workloadSelector, endpoints, resolution } = spec;
  // Without listed endpoints their labels are unknown: they come from DNS or from other objects.
  const isListed = workloadSelector === undefined &&
    endpoints.length > 0 &&
    (resolution === "STATIC" || resolution === "DNS");
  const selector = workloadSelector?.labels ?? {};
  const certificateNames = certificateNamesOf(spec);
  const backends = backendFacts(spec, traits);
  const entry = {
    hosts: hosts.map((host) => host.toLowerCase()),
    ports: ports.map((port) => ({
      number: port.number,
      protocol: port.protocol === "" ? "TCP" : port.protocol.toUpperCase(),
      target: port.targetPort || port.number,
      backend: backendOf(port, spec),
    })),
    ...(certificateNames && { certificateNames }),
    mayServeHttp: ports.some(({ protocol }) => protocol === "" || isHttp(protocol)),
    virtualHosts: virtualHostsOf(spec, labels),
    ...(ports.some(isPlainTcp) && listsVirtualIp(spec) && { needsVirtualIp: true as const }),
    ...(endpoints.some((one) => Object.keys(one.ports).length > 0) &&
      { hasEndpointPorts: true as const }),
    ...(annotations[TUNNEL_ANNOTATION] === "false" && { avoidsTunnel: true as const }),
  };
  return {
    ...traits,
    exportTo,
    entry,
    ...(backends && { backends }),
    ...(annotations[TLS_ANNOTATION] === "false" && { allowsPlaintext: true }),
    ...(Object.keys(selector).length === 0 ? {} : { selector }),
    ...(isListed ? { endpoints: endpoints.map(({ labels }) => labels) } : {}),
  };
}

/** Qualifies a name like Istio's `resolveGatewayName`: `name` and `./name` use this namespace. */
function qualifyGateway(gateway: string, { namespace }: ReadContext): string {
  if (gateway === "mesh") return gateway;
  if (gateway.startsWith("./")) return `${namespace}/${gateway.slice(2)}`;
  if (gateway.includes("/")) return gateway;
  return replacementOfLegacyName(gateway) ?? `${namespace}/${gateway}`;
}

/** Adds the gateways and the ports of a route's matches to its targets, if every match names some. */
function limitedBy(
  matches: readonly { readonly gateways: readonly string[]; readonly port: number }[],
  targets: DestinationFact[],
  context: ReadContext,
): DestinationFact[] {
  if (matches.length === 0) return targets;
  const named = new Set(matches.flatMap(({ gateways }) => gateways));
  const gateways = Array.from(named, (gateway) => qualifyGateway(gateway, context));
  const matchedPorts = [...new Set(matches.map(({ port }) => port))];
  const limits = {
    ...(matches.every((match) => match.gateways.length > 0) && { gateways }),
    ...(!matchedPorts.includes(0) && { matchedPorts }),
  };
  return targets.map((target) => ({ ...target, ...limits }));
}

function httpTargets(http: istio.HTTPRoute, path: Path, context: ReadContext): DestinationFact[] {
  const { route, mirror, mirrors } = http;
  const retryDeadline = retryDeadlineOf(http);
  const deadline = retryDeadline === undefined ? {} : { retryDeadline };
  return [
    ...routeTargets(route, path, context).map((target) => ({ ...target, ...deadline })),
    ...targetOf(mirror, [...path, "mirror"], context),
    ...mirrors.flatMap(({ destination }, index) =>
      targetOf(destination, [...path, "mirrors", index, "destination"], context)
    ),
  ];
}

function routeTargets(
  route: readonly { readonly destination?: istio.Destination }[],
  path: Path,
  context: ReadContext,
): DestinationFact[] {
  return route.flatMap(({ destination }, index) =>
    targetOf(destination, [...path, "route", index, "destination"], context)
  );
}

function targetOf(
  destination: istio.Destination | undefined,
  path: Path,
  { qualifyHost }: ReadContext,
): DestinationFact[] {
  if (destination === undefined) return [];
  const { host, subset, port } = destination;
  const number = port === undefined ? {} : { port: port.number };
  return [{ path, written: host, host: qualifyHost(host), subset, ...number }];
}

function serverFacts(server: istio.Server, index: number, context: ReadContext): ServerFacts {
  const { port, bind, hosts, tls } = server;
  const certificate = tls === undefined ? undefined : certificateOf(tls);
  return {
    path: ["servers", index],
    port: port?.number ?? 0,
    bind,
    hosts: hosts.map((host) => serverHost(host, context)),
    ...(certificate === undefined ? {} : { certificate }),
  };
}

function serverHost(text: string, { namespace }: ReadContext): ServerHost {
  const slash = text.indexOf("/");
  const before = slash < 0 ? "*" : text.slice(0, slash);
  return {
    host: text.slice(slash + 1).toLowerCase(),
    namespace: before === "." ? namespace : before,
  };
}

/** Identifies a certificate as Istio's analyzer does: by credential name, or else by both files. */
function certificateOf(tls: istio.ServerTLSSettings): string | undefined {
  const { credentialName, serverCertificate, privateKey } = tls;
  if (credentialName !== "") return `credential ${credentialName}`;
  if (serverCertificate === "" || privateKey === "") return undefined;
  return `files ${serverCertificate} ${privateKey}`;
}
