/**
 * Tells the instances of a registry's service from its configuration. Instances are facts about
 * the world, so a rollout neither tests nor delays them.
 */
import { canonicalJson } from "../base/canonical_json.ts";
import type { Resource } from "../model/resource.ts";
import type { Settings } from "../model/settings.ts";
import { decodeEntry } from "../wire/decode_entry.ts";
import { contentHash } from "../wire/hash.ts";
import type { Snapshot } from "./snapshot.ts";

export const SERVICE_ENTRY = "ServiceEntry";

const REGISTRY_KINDS: readonly (string | undefined)[] = ["nacos", "consul"];

/** Whether the source with this name is a service registry. */
export function isRegistry({ pull }: Settings, source: string): boolean {
  return pull.some(({ url, kind }) => url === source && REGISTRY_KINDS.includes(kind));
}

/** Returns the name of the registry that supplies a ServiceEntry, if one does. */
export function registryOf({ origins, settings }: Snapshot, name: string): string | undefined {
  const source = origins?.get(SERVICE_ENTRY)?.get(name)?.version;
  return source !== undefined && isRegistry(settings, source) ? source : undefined;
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
