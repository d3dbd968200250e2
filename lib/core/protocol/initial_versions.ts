/** Turns a peer's versions (`initial_resource_versions`) into a diffable collection. */
import type { Collection } from "../snapshot/collection.ts";
import type { Resource } from "../../base/model/resource.ts";

/** Placeholder for content that only the peer has. Compared by identity and never sent. */
const PLACEHOLDER_BYTES = new Uint8Array(0);

/** Returns a placeholder with only a name and version. The version `""` matches no real one. */
export function placeholderResource(name: string, version: string): Resource {
  return { name, version, bytes: PLACEHOLDER_BYTES };
}

/** Whether the resource is a placeholder, which has no content and cannot be sent. */
export function isPlaceholder(resource: Resource): boolean {
  return resource.bytes === PLACEHOLDER_BYTES;
}

/** Whether the peer may not have any version of the resource. */
export function isUnconfirmed({ version }: Resource): boolean {
  return version === "";
}

/** Whether the collection contains a placeholder. */
export function hasPlaceholder(collection: Collection): boolean {
  for (const resource of collection) if (isPlaceholder(resource)) return true;
  return false;
}

/**
 * Returns `held` with the versions of `names` cleared, so that a diff against `target` includes
 * them. Skips names that are placeholders in `target`, because they cannot be sent.
 */
export function invalidateVersions(
  held: Collection,
  names: readonly string[],
  target: Collection,
): Collection {
  const sendable = names.filter((name) => {
    const resource = target.get(name);
    return resource === undefined || !isPlaceholder(resource);
  });
  return held.patch(sendable.map((name) => placeholderResource(name, "")), []);
}

/** Matches the resource names that a peer subscribes to. */
export interface NameFilter {
  has(name: string): boolean;
}

/**
 * Returns the collection that a peer reports in `versions`, or `target` itself if they are equal.
 * The result shares unchanged resources with `target`, so the cost of a diff is proportional to the
 * changes. Names outside `wanted` are omitted.
 */
export function collectionFromVersions(
  versions: Readonly<Record<string, string>>,
  target: Collection,
  wanted: NameFilter,
): Collection {
  const different: Resource[] = [];
  const missing: string[] = [];
  const names = Object.keys(versions);
  let matched = 0;
  for (const { name, version } of target) {
    const held = Object.hasOwn(versions, name) ? versions[name] : undefined;
    if (held === undefined) {
      missing.push(name);
      continue;
    }
    matched++;
    if (held !== version) different.push(placeholderResource(name, held));
  }
  // Most clients have no deleted resources, in which case the lookups can be skipped.
  for (const name of matched === names.length ? [] : names) {
    if (wanted.has(name) && target.get(name) === undefined) {
      different.push(placeholderResource(name, versions[name]!));
    }
  }
  return target.patch(different, missing);
}
