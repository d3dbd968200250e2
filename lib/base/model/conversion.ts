/** The data that the config loader and the converter exchange. Neither may import the other. */
import type { Finding } from "./finding.ts";
import type { TlsEvidence } from "./port_tls.ts";
import type { GeneratedKind } from "./generated_names.ts";
import type { Resource } from "./resource.ts";
import type { Service, ServiceOutline } from "./service.ts";

/** An Istio object generated from a service. */
export interface GeneratedResource {
  readonly kind: GeneratedKind;
  readonly resource: Resource;
}

/** The fields of a service or ServiceEntry that cross-service checks read. */
export type EntryOutline =
  & ServiceOutline
  & Pick<Service, "labels" | "workloadSelector">
  & { readonly resolution: string; readonly isManifest?: true };

/** The fields of a DestinationRule that decide whether it displaces a generated one. */
export interface PolicyOutline {
  /** In lower case. */
  readonly host: string;
  /** Set if the rule has a `trafficPolicy`, or a subset has settings for a port. */
  readonly hasPolicy: boolean;
  readonly hasSelector: boolean;
}

/** The result of applying the keys of a file's services to its VirtualServices. */
export interface OwnRoutes {
  /** The VirtualServices as they are served, in the order of the input. */
  readonly resources: readonly Resource[];
  /** For each service of the input, the hosts for which no VirtualService is generated. */
  readonly coveredHosts: readonly (readonly string[])[];
  readonly findings: readonly ServiceFinding[];
}

/** The settings that the meaning of a manifest depends on. */
export interface ManifestDefaults {
  /** The namespace of objects that do not specify one. */
  readonly namespace: string;
  /** The suffix that completes short hosts, such as `svc.cluster.local`. */
  readonly domain: string;
}

/** The result of converting a manifest. `KindName` is the union of the supported kinds. */
export interface ConvertedManifest<KindName> {
  /** Absent if the kind could not be determined. */
  readonly kind?: KindName;
  /** `namespace/name`. The name part is empty if it could not be read. */
  readonly name: string;
  /** Absent if any finding is an error. */
  readonly resource?: Resource;
  /** Empty unless the object is a ServiceEntry. */
  readonly hosts: readonly string[];
  /** The fields that cross-service checks need. Set only for a ServiceEntry. */
  readonly outline?: EntryOutline;
  readonly policy?: PolicyOutline;
  /** The hosts that a VirtualService routes for sidecars, in lower case. */
  readonly meshHosts?: readonly string[];
  /** Paths are relative to the manifest. */
  readonly findings: readonly Finding[];
}

/** The fields of a manifest object that can conflict with other objects. */
export interface ObjectClaims {
  readonly kind: string;
  /** `namespace/name`. */
  readonly name: string;
  /** Empty unless the object is a ServiceEntry. */
  readonly hosts: readonly string[];
  /** Set only for a ServiceEntry. */
  readonly outline?: Pick<ServiceOutline, "ports">;
  readonly policy?: PolicyOutline;
  readonly meshHosts?: readonly string[];
}

/** A name, host or alias that has more than one claimant. */
export interface Conflict {
  readonly rule: string;
  /** The duplicated value: `namespace/name`, a host or an alias. */
  readonly what: string;
  /** Two or more indexes into the input list, ascending. */
  readonly claimants: readonly number[];
  /** Worded so that it can be reported against any of the claimants. */
  readonly message: string;
  readonly hint: string;
}

export interface ServiceFinding {
  /** Index into the input list. */
  readonly service: number;
  /** The path is relative to the service. */
  readonly finding: Finding;
}

export interface AnalysisFinding {
  /** Index into the input list. */
  readonly object: number;
  /** The path is relative to the spec. */
  readonly finding: Finding;
}

/** The keys of a service that leave no mark on its generated ServiceEntry. */
export interface ServiceTraits extends Pick<TlsEvidence, "tlsCheckPort"> {
  /** The ports on which its `tls` or `trafficPolicy` makes proxies encrypt, if there are any. */
  readonly tlsPorts?: readonly number[];
  /** Set if it has a health check. */
  readonly isChecked?: true;
  /** Set if it says `tls: false`. A manifest says so by an annotation. */
  readonly allowsPlaintext?: true;
  /** Set if it has `toCluster`. */
  readonly isMoving?: true;
}
