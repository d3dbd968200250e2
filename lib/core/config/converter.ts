/** The conversion functions, injected because the loader may not import `core/convert/`. */
import type { Caller } from "../../base/model/caller.ts";
import type {
  AnalysisFinding,
  Conflict,
  ConvertedManifest,
  EntryOutline,
  GeneratedResource,
  ManifestDefaults,
  ObjectClaims,
  OwnRoutes,
  ServiceFinding,
  ServiceTraits,
} from "../../base/model/conversion.ts";
import type { Finding } from "../../base/model/finding.ts";
import type { Resource } from "../../base/model/resource.ts";
import type { Service, ServiceOutline } from "../../base/model/service.ts";
import type { SuppliedHosts } from "../../base/model/supplied_hosts.ts";
import type { KindName } from "../../base/wire/istio.ts";
import type { ServiceSummary } from "./services/loaded_service.ts";

/** Converts services and manifests to resources. All functions must be pure. */
export interface Converter {
  /**
   * Converts a service to resources, or to none if any finding is an error. Finding paths are
   * relative to the service.
   */
  readonly convertService: (
    service: Service,
  ) => { readonly resources: readonly GeneratedResource[]; readonly findings: readonly Finding[] };
  /** Converts a manifest to a resource, or to none if any finding is an error. */
  readonly convertManifest: (
    manifest: Readonly<Record<string, unknown>>,
    defaults: ManifestDefaults,
  ) => ConvertedManifest<KindName>;
  /** Applies the `split`, `timeout` and `retries` of a file's services to its VirtualServices. */
  readonly ownRoutes: (
    virtualServices: readonly Resource[],
    services: readonly ServiceOutline[],
  ) => OwnRoutes;
  /** Returns the names and hosts that are claimed more than once. */
  readonly conflicts: (claimants: readonly HostDeclarer[]) => readonly Conflict[];
  /** Returns warnings about services and ServiceEntries that interfere with each other. */
  readonly checkAcrossServices: (
    services: readonly EntryOutline[],
  ) => readonly ServiceFinding[];
  /** Returns findings about dangling references, conflicting objects and calls that go wrong. */
  readonly analyse: (
    objects: readonly AnyObject[],
    context: {
      readonly domain: string;
      readonly supplied: readonly SuppliedHosts[];
      /** Limits the analysis to calls to a service, so that unrelated objects can be left out. */
      readonly onlyCalls: boolean;
      /** The proxies that the settings show to be among the clients. */
      readonly callers: readonly Caller[];
      readonly isTunnelled: boolean;
      readonly generatedDomain: string;
    },
  ) => readonly AnalysisFinding[];
}

/** An Istio object, generated from a service or read from a manifest. */
export interface AnyObject {
  readonly kind: KindName;
  readonly resource: Resource;
  /** The file of a manifest. A generated object has none. */
  readonly file?: string;
  readonly traits?: ServiceTraits;
}

/** A service or manifest object that claims a name and hosts. */
export type HostDeclarer = ServiceSummary | ObjectClaims;
