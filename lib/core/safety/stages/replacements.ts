/**
 * While an edit is in stages, peers get intermediate versions of its objects. This file substitutes
 * those versions into the wanted collections, in steps that let other work run.
 */
import type { ObjectName } from "../../../base/model/blocks.ts";
import type { Resource } from "../../../base/model/resource.ts";
import type { Collections } from "../../snapshot/collection.ts";

export interface Replacement extends ObjectName {
  /** Undefined if the stage lacks the object. */
  readonly resource: Resource | undefined;
}

/** The objects that one step puts into a collection. */
const PATCH_SIZE = 1000;

/** Leaves out the kinds that `wanted` lacks. */
export function* withReplacements(
  wanted: Collections,
  replacements: readonly Replacement[],
): Generator<void, Collections> {
  const collections = new Map(wanted);
  for (const [kind, all] of Map.groupBy(replacements, ({ kind }) => kind)) {
    if (!collections.has(kind)) continue;
    // In the order of the collection, so that each patch rebuilds only its own part.
    all.sort((a, b) => a.name < b.name ? -1 : 1);
    for (let at = 0; at < all.length; at += PATCH_SIZE) {
      const some = all.slice(at, at + PATCH_SIZE);
      const resources = some.flatMap(({ resource }) => resource ?? []);
      collections.set(kind, collections.get(kind)!.patch(resources, some.map(({ name }) => name)));
      yield;
    }
  }
  return collections;
}
