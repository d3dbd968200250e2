/** The facts that analysis needs about an object: what it defines and what it refers to. */
import type { ServiceTraits } from "../../../base/model/conversion.ts";
import type { DialledPort, TlsEvidence } from "../../../base/model/port_tls.ts";
import type { Endpoint, ServiceTls } from "../../../base/model/service.ts";
import type { KindName } from "../../../base/wire/istio.ts";
import type { StringMap } from "../../../base/wire/messages.ts";
import type { Path } from "../../../base/util/value_path.ts";

/** Settings needed to expand short host names. */
export interface FactContext {
  /** The domain of cluster services, for example `svc.cluster.local`. */
  readonly domain: string;
}

/** A string and its path within the spec. */
export interface SpecString {
  readonly path: Path;
  readonly text: string;
}

/** A route destination. */
export interface DestinationFact {
  /** Relative to the spec. */
  readonly path: Path;
  /** The host in the spec, which keeps its letter case. */
  readonly written: string;
  /** Fully qualified, in lower case. */
  readonly host: string;
  readonly port?: number;
  readonly subset: string;
  /** The gateways that the route's matches limit it to, named as in {@link RouteFacts}. */
  readonly gateways?: readonly string[];
  /** The callers' ports that the route's matches limit it to. */
  readonly matchedPorts?: readonly number[];
  /** The route's timeout in milliseconds, if it retries failed connections. */
  readonly retryDeadline?: number;
}

/** Facts about a ServiceEntry. */
export interface EntryFacts {
  /** In lower case. */
  readonly hosts: readonly string[];
  readonly ports: readonly PortFacts[];
  /** Whether a port has an HTTP protocol, or none, in which case HTTP is detected. */
  readonly mayServeHttp: boolean;
  /** `subjectAltNames`, if it has a name other than a workload's identity in the mesh. */
  readonly certificateNames?: readonly string[];
  /** The hosts that the mesh's DNS resolves to an address at which only a proxy answers. */
  readonly virtualHosts: readonly string[];
  /** Set if sidecars take its TCP connections only at its virtual IPs. */
  readonly needsVirtualIp?: true;
  /** Set if an endpoint has a port of its own. */
  readonly hasEndpointPorts?: true;
  /** Set if the entry opts out of tunnels. */
  readonly avoidsTunnel?: true;
}

/** A ServiceEntry port. */
export interface PortFacts extends DialledPort {
  /** `targetPort`, or else the port's number. */
  readonly target: number;
}

/** An endpoint or WorkloadEntry, without its address. */
export interface WorkloadFacts extends Pick<Endpoint, "ports" | "labels"> {
  /** Whether Istio's automatic mutual TLS takes it for a workload with a sidecar. */
  readonly hasSidecar: boolean;
}

/** The backends to which the ports of a ServiceEntry lead. */
export interface BackendFacts extends TlsEvidence, Pick<ServiceTraits, "tlsPorts"> {
  /** Its endpoints that have ports. Absent if it lists no endpoints. */
  readonly workloads?: readonly WorkloadFacts[];
  readonly isInMesh: boolean;
  /** Set if only a selected WorkloadEntry with a usual port of HTTPS could expect TLS. */
  readonly needsHttpsPort?: true;
  /** The DNS name of its endpoints, if they have exactly one. */
  readonly serverName?: string;
}

/** Facts about a VirtualService. */
export interface RouteFacts {
  /** Fully qualified, in lower case. */
  readonly hosts: readonly SpecString[];
  /** Each is `namespace/name` or `mesh`. */
  readonly gateways: readonly SpecString[];
  readonly targets: readonly DestinationFact[];
  /** Set if the VirtualService has neither TCP nor TLS routes. */
  readonly isHttpOnly: boolean;
  /** Each is `namespace/name`. */
  readonly delegates: readonly SpecString[];
}

/** Facts about a DestinationRule. */
export interface PolicyFacts {
  readonly host: SpecString;
  /** The host in the spec, which keeps its letter case. */
  readonly written: string;
  readonly subsets: readonly SubsetFacts[];
  /** Absent if it has no `trafficPolicy`. */
  readonly traffic?: TrafficFacts;
  /** Set if the rule has a workload selector. */
  readonly isSelective: boolean;
  readonly settings: readonly SettingFacts[];
}

/** The `trafficPolicy` of a rule or subset, or one of its `portLevelSettings`. */
export interface SettingFacts {
  readonly path: Path;
  /** Empty for the rule itself. */
  readonly subset: string;
  readonly port: number | undefined;
  readonly tls: ServiceTls | undefined;
  /** In milliseconds. */
  readonly connectTimeout: number | undefined;
  /** A text that is equal for each `consistentHash` that hashes the same part of a request. */
  readonly hashKey: string | undefined;
}

/**
 * A `trafficPolicy` can make the caller's proxy originate TLS to the backend, wrap the connection
 * for another proxy, which unwraps it, or expressly send it as it is.
 */
export type Encryption = "originated" | "wrapped" | "disabled";

/** The TLS settings of a `trafficPolicy`. Undefined stands for no setting. */
export interface TrafficFacts {
  readonly encryption: Encryption | undefined;
  /** The `portLevelSettings`, by port number. They inherit nothing. */
  readonly ports: readonly (readonly [number, Encryption | undefined])[];
}

export interface SubsetFacts {
  readonly name: string;
  readonly labels: StringMap;
  readonly traffic?: TrafficFacts;
}

export interface ServerFacts {
  readonly path: Path;
  readonly port: number;
  readonly bind: string;
  readonly hosts: readonly ServerHost[];
  /** Identifies the server's certificate. Absent if it has none. */
  readonly certificate?: string;
}

export interface ServerHost {
  /** In lower case. */
  readonly host: string;
  /** The namespace whose VirtualServices may use the host, or `*` for any. */
  readonly namespace: string;
}

export interface GatewayFacts {
  readonly servers: readonly ServerFacts[];
  readonly selector: StringMap;
}

/** Facts about one object. Fields that do not apply to its kind are absent. */
export interface Facts extends ServiceTraits {
  readonly kind: KindName;
  readonly namespace: string;
  readonly name: string;
  /** As written. Empty means all namespaces. */
  readonly exportTo: readonly string[];
  /** The control plane revision that the object targets. Absent means all revisions. */
  readonly revision?: string;
  /** Set unless the object was generated from a service, whose keys a remedy must then name. */
  readonly isManifest?: true;
  readonly entry?: EntryFacts;
  /** Set for a ServiceEntry whose backends may expect TLS. */
  readonly backends?: BackendFacts;
  /** Set for a WorkloadEntry that has ports. */
  readonly workload?: WorkloadFacts;
  /** The same, but only if one of those is a usual port of HTTPS. */
  readonly httpsWorkload?: WorkloadFacts;
  /** A ServiceEntry's workload selector, if it has one that is not empty. */
  readonly selector?: StringMap;
  /** The labels of each endpoint of a ServiceEntry. Absent unless the spec lists all endpoints. */
  readonly endpoints?: readonly StringMap[];
  readonly route?: RouteFacts;
  readonly policy?: PolicyFacts;
  readonly gateway?: GatewayFacts;
  /** A WorkloadEntry's spec and metadata labels, or the labels of a WorkloadGroup's workloads. */
  readonly labels?: StringMap;
  /** The selector, for kinds that allow one object per workload. Empty selects the namespace. */
  readonly selects?: StringMap;
}

export interface AnalysedObject {
  /** Index into the input list. */
  readonly index: number;
  readonly facts: Facts;
}

/** Returns `namespace/name`. */
export function fullName({ namespace, name }: Facts): string {
  return `${namespace}/${name}`;
}
