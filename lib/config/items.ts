/**
 * Services and manifest objects, treated alike.
 *
 * @module
 */
import type { LoadedManifest } from "./services/manifests.ts";
import type { LoadedService } from "./services/services.ts";
import type { Content } from "./source_file.ts";

/** A service or an Istio object of a file. */
export type Item = LoadedService | LoadedManifest;

/** The services of a file, then its objects. */
export function itemsOf(content: Content | undefined): Item[] {
  if (content === undefined) return [];
  return [...content.services, ...content.manifests.map(({ value }) => value)];
}

/** Identifies an item across files, and when a service is rewritten as a manifest. */
export function keyOf(item: Item): string {
  return `${"service" in item ? "ServiceEntry" : item.kind} ${item.name}`;
}
