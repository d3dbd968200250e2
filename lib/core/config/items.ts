/** Helpers that treat services and manifest objects alike. */
import { differing } from "./by_identity.ts";
import type { LoadedManifest } from "./services/manifests.ts";
import type { FileContent } from "./source_file.ts";
import type { LoadedService } from "./services/loaded_service.ts";

/** A service or an Istio object in a file. */
export type Item = LoadedService | LoadedManifest;

/** Returns the services of a file, followed by its objects. */
export function itemsOf(content: FileContent | undefined): Item[] {
  if (content === undefined) return [];
  return ([] as Item[]).concat(content.services, content.manifests.map(({ value }) => value));
}

/** Returns a key that is stable if an item moves between files or a service becomes a manifest. */
export function keyOf(item: Item): string {
  return `${"service" in item ? "ServiceEntry" : item.kind} ${item.name}`;
}

/** Returns the keys of the resources that an item generates. One of them is its {@link keyOf}. */
export function resourceKeysOf(item: Item): string[] {
  if (!("service" in item)) return [keyOf(item)];
  return item.resources.map(({ kind, resource }) => `${kind} ${resource.name}`);
}

/** Returns the items that only `before` has and those that only `after` has, by identity. */
export function differingItems(
  before: FileContent | undefined,
  after: FileContent | undefined,
): [removed: Item[], added: Item[]] {
  return differing(itemsOf(before), itemsOf(after));
}

/** Decodes the record from which a snapshot restores the item. */
export function recordOf({ record }: Item): unknown {
  return JSON.parse(new TextDecoder().decode(record.bytes));
}
