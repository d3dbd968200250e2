/** The facts that analysis needs about an object: what it defines and what it refers to. */
import type { KindName } from "../../../base/wire/istio.ts";
import type { StringMap } from "../../../base/wire/messages.ts";
import type { Path } from "../rules/rule.ts";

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
export interface Target {
  /** Relative to the spec. */
  readonly path: Path;
  /** The host in the spec, which keeps its letter case. */
  readonly written: string;
  /** Fully qualified, in lower case. */
  readonly host: string;
  readonly port?: number;
  readonly subset: string;
}

/** Facts about a ServiceEntry. */
export interface EntryFacts {
  /** In lower case. */
  readonly hosts: readonly string[];
  readonly ports: readonly PortFacts[];
  /** Whether a port has an HTTP protocol, or none, in which case HTTP is detected. */
  readonly mayServeHttp: boolean;
}

/** A ServiceEntry port. */
export interface PortFacts {
  readonly number: number;
  /** In upper case. */
  readonly protocol: string;
}

/** Facts about a VirtualService. */
export interface RouteFacts {
  /** Fully qualified, in lower case. */
  readonly hosts: readonly SpecString[];
  /** Each is `namespace/name` or `mesh`. */
  readonly gateways: readonly SpecString[];
  readonly targets: readonly Target[];
  /** Whether it has neither TCP nor TLS routes. */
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
}

export interface SubsetFacts {
  readonly name: string;
  readonly labels: StringMap;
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
export interface Facts {
  readonly kind: KindName;
  readonly namespace: string;
  readonly name: string;
  /** As written. Empty means all namespaces. */
  readonly exportTo: readonly string[];
  /** The control plane revision that the object targets. Absent means all revisions. */
  readonly revision?: string;
  readonly entry?: EntryFacts;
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

/** Returns `namespace/name`. */
export function fullName({ namespace, name }: Facts): string {
  return `${namespace}/${name}`;
}
