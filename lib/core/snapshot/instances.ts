/**
 * Tells the instances of a registry's service from its configuration. Instances are facts about
 * the world, so a rollout neither tests nor delays them.
 */
import { canonicalJson } from "../../base/util/canonical_json.ts";
import {
  OUT_OF_SERVICE_ANNOTATION,
  REGISTRY_ANNOTATION,
} from "../../base/model/registry_annotation.ts";
import type { Resource } from "../../base/model/resource.ts";
import { decodeEntry } from "../../base/wire/decode_entry.ts";
import { hasAnnotation } from "../../base/wire/entry_head.ts";
import { contentHash } from "../../base/wire/hash.ts";
import { type Snapshot, sourceOf } from "./snapshot.ts";

export const SERVICE_ENTRY = "ServiceEntry";
export const WORKLOAD_ENTRY = "WorkloadEntry";

/** Whether a ServiceEntry was made from a registry's service, by this instance or by another. */
export function isOfRegistry({ bytes }: Resource): boolean {
  return hasAnnotation(bytes, REGISTRY_ANNOTATION);
}

/** See {@link OUT_OF_SERVICE_ANNOTATION}. */
export function isOutOfService({ bytes }: Resource): boolean {
  return hasAnnotation(bytes, OUT_OF_SERVICE_ANNOTATION);
}

/**
 * Returns the name of the registry that supplies a ServiceEntry, if this instance reads it itself.
 * Edges and xDS servers have no `kind`, so they cannot use the annotation to bypass a rollout.
 */
export function registryOf(snapshot: Snapshot, name: string): string | undefined {
  const source = sourceOf(snapshot.origins, SERVICE_ENTRY, name);
  if (!snapshot.settings.pull.some(({ url, kind }) => url === source && kind)) return undefined;
  const entry = snapshot.collections.get(SERVICE_ENTRY)!.get(name);
  return entry && isOfRegistry(entry) ? source : undefined;
}

/** Whether both snapshots have this ServiceEntry from one registry, equal but for its instances. */
export function sameButForInstances(a: Snapshot, b: Snapshot, name: string): boolean {
  const registry = registryOf(a, name);
  if (registry === undefined || registry !== registryOf(b, name)) return false;
  const [first, second] = [a, b].map(({ collections }) =>
    collections.get(SERVICE_ENTRY)!.get(name)
  );
  return first !== undefined && second !== undefined && outlineOf(first) === outlineOf(second);
}

const outlines = new WeakMap<Resource, string>();

/**
 * Returns a hash of the parts of a ServiceEntry that instances do not determine. The resolution
 * follows the form of their addresses, and the annotations hold the source's own bookkeeping.
 */
export function outlineOf(resource: Resource): string {
  let outline = outlines.get(resource);
  if (outline === undefined) {
    const { labels, entry } = decodeEntry(resource) ?? {};
    const fixed = entry && { labels, ...entry, endpoints: [], resolution: "" };
    outlines.set(
      resource,
      outline = fixed ? contentHash([canonicalJson(fixed)]) : resource.version,
    );
  }
  return outline;
}
