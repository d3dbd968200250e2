/**
 * The conversion functions that the loader needs. They are injected because `config/` may not
 * import `convert/`.
 */
import type { Finding } from "../model/finding.ts";
import type { GeneratedKind } from "../model/generated_names.ts";
import type { Resource } from "../model/resource.ts";
import type { Service, ServiceOutline } from "../model/service.ts";
import type { KindName } from "../wire/istio.ts";

/** Converts services and manifests to resources. All functions must be pure. */
export interface Converter {
  /**
   * Converts a service to resources, or to none if any finding is an error. Finding paths are
   * relative to the service.
   */
  readonly convertService: (
    service: Service,
  ) => { readonly resources: readonly GeneratedResource[]; readonly findings: readonly Finding[] };
  /**
   * Converts a manifest to a resource, or to none if any finding is an error. Finding paths are
   * relative to the manifest.
   */
  readonly convertManifest: (
    manifest: Readonly<Record<string, unknown>>,
    defaults: { readonly namespace: string },
  ) => ManifestConversion;
  /** Returns the names and hosts that are claimed more than once. */
  readonly conflicts: (claimants: readonly Claimant[]) => readonly Conflict[];
  /**
   * Returns warnings about services and ServiceEntries that interfere with each other. Each path is
   * relative to the item at index `service`.
   */
  readonly checkAcrossServices: (
    services: readonly ServiceOutline[],
  ) => readonly { readonly service: number; readonly finding: Finding }[];
  /**
   * Returns warnings about dangling references and conflicting objects. Paths are relative to the
   * spec.
   */
  readonly analyse: (
    objects: readonly AnyObject[],
    context: { readonly domain: string },
  ) => readonly { readonly object: number; readonly finding: Finding }[];
}

export interface ManifestConversion {
  /** Absent if the kind could not be determined. */
  readonly kind?: KindName;
  /** `namespace/name`, as far as it could be determined. */
  readonly name: string;
  /** Absent if any finding is an error. */
  readonly resource?: Resource;
  /** The hosts of a ServiceEntry; empty for other kinds. */
  readonly hosts: readonly string[];
  /** The fields of a ServiceEntry that cross-service checks need. */
  readonly neighbour?: ServiceOutline;
  readonly findings: readonly Finding[];
}

/** An Istio object, generated from a service or read from a manifest. */
export interface AnyObject {
  readonly kind: KindName;
  readonly resource: Resource;
}

/** A manifest object with the name and hosts that it claims. */
export interface ClaimingObject {
  readonly kind: string;
  readonly name: string;
  readonly hosts: readonly string[];
}

/** A service or manifest object that claims a name and hosts. */
export type Claimant = Service | ClaimingObject;

/** An Istio object generated from a service. */
export interface GeneratedResource {
  readonly kind: GeneratedKind;
  readonly resource: Resource;
}

/** A name or host that is claimed more than once. */
export interface Conflict {
  readonly rule: string;
  /** The claimed name or host. */
  readonly what: string;
  /** Two or more indexes into the list of claimants. */
  readonly claimants: readonly number[];
  readonly message: string;
}
