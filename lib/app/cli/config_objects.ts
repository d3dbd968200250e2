/** Lists the Istio objects of a configuration, generated from services or read from manifests. */
import type { LoadedManifest } from "../../core/config/services/manifests.ts";
import type { Resource } from "../../base/model/resource.ts";
import type { LoadedService } from "../../core/config/services/loaded_service.ts";

/** An Istio object and its origin. */
export interface ConfigObject {
  /** Kubernetes kind. */
  readonly kind: string;
  readonly resource: Resource;
  /** Name of the source file, as in `ServiceRecord`. */
  readonly file: string;
  /** `namespace/name` of the service that generated the object. Absent for a manifest. */
  readonly service?: string;
}

export interface ObjectSources {
  readonly services: readonly LoadedService[];
  readonly manifests: readonly LoadedManifest[];
}

/** Returns all objects sorted by owner, so that the objects of a service are adjacent. */
export function objectsOf({ services, manifests }: ObjectSources): readonly ConfigObject[] {
  const generated = services.flatMap(({ name, file, resources }) =>
    resources.map(({ kind, resource }): ConfigObject => ({ kind, resource, file, service: name }))
  );
  const fromManifests = manifests.map(({ kind, file, resource }): ConfigObject => ({
    kind,
    resource,
    file,
  }));
  return [...generated, ...fromManifests].toSorted((a, b) => compare(ownerOf(a), ownerOf(b)));
}

/** Returns the service that generated an object, or the object's own name for a manifest. */
export function ownerOf({ service, resource }: ConfigObject): string {
  return service ?? resource.name;
}

function compare(a: string, b: string): number {
  return a < b ? -1 : a > b ? 1 : 0;
}
