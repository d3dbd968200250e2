/**
 * What analysis knows of an object: what it gives to others, and what of others it speaks of.
 *
 * @module
 */
import type { KindName } from "../../wire/istio.ts";
import type { StringMap } from "../../wire/messages.ts";
import type { Path } from "../rules/rule.ts";

/** What hosts are made whole with. */
export interface FactContext {
  /** Domain of the cluster's services, for example `svc.cluster.local`. */
  readonly domain: string;
}

/** A text of an object and where in its spec it stands. */
export interface Placed {
  readonly path: Path;
  readonly text: string;
}

/** A destination of a route. */
export interface Target {
  /** Where the destination stands. */
  readonly path: Path;
  /** As written. */
  readonly written: string;
  /** Whole, in lower case. */
  readonly host: string;
  readonly port?: number;
  readonly subset: string;
}

/** What a ServiceEntry gives. */
export interface EntryFacts {
  /** In lower case. */
  readonly hosts: readonly string[];
  readonly ports: readonly PortFacts[];
  /** Absent: it selects nothing. */
  readonly selector?: StringMap;
  /** Labels of its endpoints; absent where they are not all listed. */
  readonly endpoints?: readonly StringMap[];
}

/** A port of a ServiceEntry. */
export interface PortFacts {
  readonly number: number;
  /** In capitals. */
  readonly protocol: string;
}

/** What a VirtualService speaks of. */
export interface RouteFacts {
  /** Whole, in lower case. */
  readonly hosts: readonly Placed[];
  /** As `namespace/name`, or `mesh`. */
  readonly gateways: readonly Placed[];
  readonly targets: readonly Target[];
  /** As `namespace/name`. */
  readonly delegates: readonly Placed[];
}

/** What a DestinationRule gives, and of which host. */
export interface PolicyFacts {
  readonly host: Placed;
  readonly subsets: readonly SubsetFacts[];
}

/** A subset of a DestinationRule. */
export interface SubsetFacts {
  readonly name: string;
  readonly labels: StringMap;
}

/** One server of a Gateway. */
export interface ServerFacts {
  readonly path: Path;
  readonly port: number;
  readonly bind: string;
  readonly hosts: readonly ServerHost[];
  /** What tells its certificate from others; absent: it has none. */
  readonly certificate?: string;
}

/** A host of a server. */
export interface ServerHost {
  /** In lower case. */
  readonly host: string;
  /** The namespace whose VirtualServices may have it; `*`: any. */
  readonly namespace: string;
}

/** What a Gateway opens, and on which workloads. */
export interface GatewayFacts {
  readonly servers: readonly ServerFacts[];
  readonly selector: StringMap;
}

/** What is read of an object; what its kind has not is absent. */
export interface Facts {
  readonly kind: KindName;
  readonly namespace: string;
  readonly name: string;
  /** As written; empty: everybody. */
  readonly exportTo: readonly string[];
  /** The revision of control planes that it is for; absent: all. */
  readonly revision?: string;
  readonly entry?: EntryFacts;
  readonly route?: RouteFacts;
  readonly policy?: PolicyFacts;
  readonly gateway?: GatewayFacts;
  /** Of a WorkloadEntry, its own and those of the object; of a WorkloadGroup, those of its workloads. */
  readonly labels?: StringMap;
  /** Of kinds of which one counts a workload: which workloads; empty: all of the namespace. */
  readonly selects?: StringMap;
}
