/**
 * Extracts the facts for analysis from a resource. This runs once per resource.
 *
 * @module
 */
import { fullHost } from "../../model/full_host.ts";
import { type Resource, REVISION_LABEL } from "../../model/resource.ts";
import { type KindName, type SpecByKind, specCodec } from "../../wire/istio.ts";
import type * as istio from "../../wire/istio.ts";
import { mcpResourceCodec, type StringMap } from "../../wire/messages.ts";
import { legacyGatewayName } from "../rules/virtual_service/gateway_names.ts";
import type { Path } from "../rules/rule.ts";
import type {
  EntryFacts,
  FactContext,
  Facts,
  Placed,
  RouteFacts,
  ServerFacts,
  ServerHost,
  Target,
} from "./facts.ts";

type SpecFacts = Omit<Facts, "kind" | "namespace" | "name" | "exportTo"> & {
  readonly exportTo?: readonly string[];
};

interface Reader {
  readonly namespace: string;
  readonly whole: (host: string) => string;
  readonly labels: StringMap;
}

type Readers = { readonly [K in KindName]?: (spec: SpecByKind[K], reader: Reader) => SpecFacts };

const READERS: Readers = {
  ServiceEntry: (spec) => ({ exportTo: spec.exportTo, entry: entryFacts(spec) }),
  WorkloadEntry: ({ labels }, reader) => ({ labels: { ...labels, ...reader.labels } }),
  WorkloadGroup: ({ metadata, template }) => ({
    labels: { ...metadata?.labels, ...template?.labels },
  }),
  VirtualService: (spec, reader) => ({ exportTo: spec.exportTo, route: routeFacts(spec, reader) }),
  DestinationRule: ({ host, subsets, exportTo }, { whole }) => ({
    exportTo,
    policy: {
      host: { path: ["host"], text: whole(host) },
      subsets: subsets.map(({ name, labels }) => ({ name, labels })),
    },
  }),
  Gateway: ({ servers, selector }, reader) => ({
    gateway: {
      selector,
      servers: servers.map((server, index) => serverFacts(server, index, reader)),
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
export function factsOf(kind: KindName, resource: Resource, { domain }: FactContext): Facts {
  const slash = resource.name.indexOf("/");
  const namespace = resource.name.slice(0, slash);
  const about = { kind, namespace, name: resource.name.slice(slash + 1) };
  const read = READERS[kind] as ((spec: unknown, reader: Reader) => SpecFacts) | undefined;
  if (read === undefined) return { ...about, exportTo: [] };
  const { metadata, body } = mcpResourceCodec.decode(resource.bytes);
  const spec = specCodec(kind).decode(body!.value);
  const reader: Reader = {
    namespace,
    whole: (host) => fullHost(host, namespace, domain),
    labels: metadata?.labels ?? {},
  };
  const revision = reader.labels[REVISION_LABEL];
  return {
    exportTo: [],
    ...read(spec, reader),
    ...about,
    ...(revision === undefined ? {} : { revision }),
  };
}

function routeFacts(spec: istio.VirtualService, reader: Reader): RouteFacts {
  const { hosts, gateways, http, tcp, tls } = spec;
  const placed = gateways.length === 0 ? [{ path: ["gateways"], text: "mesh" }] : gateways.map(
    (text, index): Placed => ({ path: ["gateways", index], text: ofNamespace(text, reader) }),
  );
  return {
    hosts: hosts.map((host, index) => ({ path: ["hosts", index], text: reader.whole(host) })),
    gateways: placed,
    targets: [
      ...http.flatMap((route, index) => httpTargets(route, ["http", index], reader)),
      ...tcp.flatMap(({ route }, index) => routeTargets(route, ["tcp", index], reader)),
      ...tls.flatMap(({ route }, index) => routeTargets(route, ["tls", index], reader)),
    ],
    delegates: http.flatMap(({ delegate }, index): Placed[] =>
      delegate === undefined ? [] : [{
        path: ["http", index, "delegate"],
        text: `${delegate.namespace || reader.namespace}/${delegate.name}`,
      }]
    ),
  };
}

function entryFacts(spec: istio.ServiceEntry): EntryFacts {
  const { hosts, ports, workloadSelector, endpoints, resolution } = spec;
  // Without listed endpoints their labels are unknown: they come from DNS or from other objects.
  const isListed = workloadSelector === undefined &&
    endpoints.length > 0 &&
    (resolution === "STATIC" || resolution === "DNS");
  return {
    hosts: hosts.map((host) => host.toLowerCase()),
    ports: ports.map(({ number, protocol }) => ({
      number,
      protocol: protocol === "" ? "TCP" : protocol.toUpperCase(),
    })),
    ...(workloadSelector === undefined ? {} : { selector: workloadSelector.labels }),
    ...(isListed ? { endpoints: endpoints.map(({ labels }) => labels) } : {}),
  };
}

/**
 * Qualifies a gateway name like Istio's `resolveGatewayName`. A bare name or `./name` is in the
 * object's namespace.
 */
function ofNamespace(gateway: string, { namespace }: Reader): string {
  if (gateway === "mesh") return gateway;
  if (gateway.startsWith("./")) return `${namespace}/${gateway.slice(2)}`;
  if (gateway.includes("/")) return gateway;
  return legacyGatewayName([gateway])?.better ?? `${namespace}/${gateway}`;
}

function httpTargets(
  { route, mirror, mirrors }: istio.HTTPRoute,
  path: Path,
  reader: Reader,
): Target[] {
  return [
    ...routeTargets(route, path, reader),
    ...targetOf(mirror, [...path, "mirror"], reader),
    ...mirrors.flatMap(({ destination }, index) =>
      targetOf(destination, [...path, "mirrors", index, "destination"], reader)
    ),
  ];
}

function routeTargets(
  route: readonly { readonly destination?: istio.Destination }[],
  path: Path,
  reader: Reader,
): Target[] {
  return route.flatMap(({ destination }, index) =>
    targetOf(destination, [...path, "route", index, "destination"], reader)
  );
}

function targetOf(
  destination: istio.Destination | undefined,
  path: Path,
  { whole }: Reader,
): Target[] {
  if (destination === undefined) return [];
  const { host, subset, port } = destination;
  const number = port === undefined ? {} : { port: port.number };
  return [{ path, written: host, host: whole(host), subset, ...number }];
}

function serverFacts(server: istio.Server, index: number, reader: Reader): ServerFacts {
  const { port, bind, hosts, tls } = server;
  const certificate = tls === undefined ? undefined : certificateOf(tls);
  return {
    path: ["servers", index],
    port: port?.number ?? 0,
    bind,
    hosts: hosts.map((host) => serverHost(host, reader)),
    ...(certificate === undefined ? {} : { certificate }),
  };
}

function serverHost(text: string, { namespace }: Reader): ServerHost {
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
