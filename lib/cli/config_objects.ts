/**
 * Every object of a configuration, wherever it comes from.
 *
 * @module
 */
import type { LoadedManifest } from "../config/services/manifests.ts";
import type { LoadedService } from "../config/services/services.ts";
import type { Resource } from "../model/resource.ts";

/** One object of Istio, and what it comes of. */
export interface ConfigObject {
  /** Kubernetes kind. */
  readonly kind: string;
  readonly resource: Resource;
  /** Name of the file, as in `ServiceRecord`. */
  readonly file: string;
  /** The service that it is made of, as `namespace/name`; absent: it is written as it is. */
  readonly service?: string;
}

/** What objects are taken from. */
export interface ObjectSources {
  readonly services: readonly LoadedService[];
  readonly manifests: readonly LoadedManifest[];
}

/** All objects: those of one service together, in the order of names. */
export function objectsOf({ services, manifests }: ObjectSources): readonly ConfigObject[] {
  const made = services.flatMap(({ name, file, resources }) =>
    resources.map(({ kind, resource }): ConfigObject => ({ kind, resource, file, service: name }))
  );
  const written = manifests.map(({ kind, file, resource }): ConfigObject => ({
    kind,
    resource,
    file,
  }));
  return [...made, ...written].toSorted((a, b) => compare(ownerOf(a), ownerOf(b)));
}

/** The service that an object is made of; of one that is written as it is, its own name. */
export function ownerOf({ service, resource }: ConfigObject): string {
  return service ?? resource.name;
}

function compare(a: string, b: string): number {
  return a < b ? -1 : a > b ? 1 : 0;
}
