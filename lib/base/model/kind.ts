/** The table of Istio kinds, with their Kubernetes names, MCP collections and xDS type URLs. */

/** The names of one Istio kind in each API. */
export interface Kind {
  /** Kubernetes kind, for example `ServiceEntry`. */
  readonly kind: string;
  /** API group, for example `networking.istio.io`. */
  readonly group: string;
  /** The served API versions, newest first. Each has its own type URL. */
  readonly versions: readonly string[];
  /** MCP v1alpha1 collection, for example `istio/networking/v1alpha3/serviceentries`. */
  readonly collection: string;
  /** Full name of the protobuf message in the resource body. It is the same in all API versions. */
  readonly message: string;
  /** Whether names are `namespace/name` (true) or a bare `name` (false). */
  readonly namespaced: boolean;
}

const networking = (kind: string, plural: string, versions: readonly string[]): Kind => ({
  kind,
  group: "networking.istio.io",
  versions,
  collection: `istio/networking/${versions.at(-1)}/${plural}`,
  message: `istio.networking.${versions.at(-1)}.${kind}`,
  namespaced: true,
});

const security = (kind: string, plural: string): Kind => ({
  kind,
  group: "security.istio.io",
  versions: ["v1", "v1beta1"],
  collection: `istio/security/v1beta1/${plural}`,
  message: `istio.security.v1beta1.${kind}`,
  namespaced: true,
});

const extension = (kind: string, plural: string): Kind => ({
  kind,
  group: "extensions.istio.io",
  versions: ["v1alpha1"],
  collection: `istio/extensions/v1alpha1/${plural}`,
  message: `istio.extensions.v1alpha1.${kind}`,
  namespaced: true,
});

const ALL_NETWORKING = ["v1", "v1beta1", "v1alpha3"];

export const AUTHORIZATION_POLICY = "AuthorizationPolicy";

/** Every kind that current istiod versions request from a config source, except MeshConfig. */
export const KINDS: readonly Kind[] = [
  networking("ServiceEntry", "serviceentries", ALL_NETWORKING),
  networking("WorkloadEntry", "workloadentries", ALL_NETWORKING),
  networking("WorkloadGroup", "workloadgroups", ALL_NETWORKING),
  networking("VirtualService", "virtualservices", ALL_NETWORKING),
  networking("DestinationRule", "destinationrules", ALL_NETWORKING),
  networking("Gateway", "gateways", ALL_NETWORKING),
  networking("Sidecar", "sidecars", ALL_NETWORKING),
  networking("EnvoyFilter", "envoyfilters", ["v1alpha3"]),
  networking("ProxyConfig", "proxyconfigs", ["v1beta1"]),
  security("AuthorizationPolicy", "authorizationpolicies"),
  security("PeerAuthentication", "peerauthentications"),
  security("RequestAuthentication", "requestauthentications"),
  {
    kind: "Telemetry",
    group: "telemetry.istio.io",
    versions: ["v1", "v1alpha1"],
    collection: "istio/telemetry/v1alpha1/telemetries",
    message: "istio.telemetry.v1alpha1.Telemetry",
    namespaced: true,
  },
  extension("WasmPlugin", "wasmplugins"),
  extension("TrafficExtension", "trafficextensions"),
];

/** The type URL with which istiod requests the mesh config. The response is always empty. */
export const MESH_CONFIG_TYPE_URL = "core/v1alpha1/MeshConfig";

/** The collection name that a source sends on dial-out to make a ResourceSink send its requests. */
export const TRIGGER_COLLECTION = "$triggerCollection";

/** Whether a collection name marks a source's trigger. Before 2019-04-17, Istio left it empty. */
export function isTrigger(collection: string): boolean {
  return collection === TRIGGER_COLLECTION || collection === "";
}

/** The `type_url` of the `google.protobuf.Any` that wraps an MCP resource in an xDS response. */
export const MCP_RESOURCE_TYPE_URL = "type.googleapis.com/istio.mcp.v1alpha1.Resource";

const byName = new Map(KINDS.map((k) => [k.kind, k]));
const byCollection = new Map(KINDS.map((k) => [k.collection, k]));
const byTypeUrl: ReadonlyMap<string, Kind> = new Map(
  KINDS.flatMap((k) => k.versions.map((v) => [`${k.group}/${v}/${k.kind}`, k] as const)),
);

/** Looks up a kind by its Kubernetes name, such as `ServiceEntry`. */
export function kindByName(name: string): Kind | undefined {
  return byName.get(name);
}

export function kindByCollection(collection: string): Kind | undefined {
  return byCollection.get(collection);
}

/** Looks up a kind by any served xDS type URL, such as `networking.istio.io/v1/ServiceEntry`. */
export function kindByTypeUrl(typeUrl: string): Kind | undefined {
  return byTypeUrl.get(typeUrl);
}

/** Looks up a kind by its MCP collection or any of its type URLs. */
export function kindByType(type: string): Kind | undefined {
  return kindByCollection(type) ?? kindByTypeUrl(type);
}

/**
 * Whether a type URL names Istio configuration: any `*.istio.io` group, or MeshConfig. Such a type
 * gets an empty response even if it is unknown, because istiod opens its own port only after every
 * requested type has been answered.
 */
export function isIstioTypeUrl(typeUrl: string): boolean {
  return typeUrl === MESH_CONFIG_TYPE_URL || /^[a-z0-9.-]+\.istio\.io\/[^/]+\/[^/]+$/.test(typeUrl);
}

/** Returns the kind of an Istio collection or type URL, or the message name of any other type. */
export function shortTypeName(type: string): string {
  return kindByType(type)?.kind ?? type.replace(/^.*[/.]/s, "");
}
