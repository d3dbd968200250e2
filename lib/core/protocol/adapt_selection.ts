/**
 * Adapts selected resources for clients such as Dubbo, which need a resource for every subscribed
 * name and a response that differs from the previous one.
 */
import type { Resource } from "../../base/model/resource.ts";
import type { Collection } from "../snapshot/collection.ts";
import type { ServedType } from "./resolve.ts";

/**
 * Adds the type's fallback for each missing name, then applies the type's variant for this opening
 * (counted from 1). Returns `selected` itself if the type defines neither.
 */
export function adaptSelection(
  selected: Collection,
  { fallback, variant, earlier = 0 }: ServedType,
  names: ReadonlySet<string>,
  opening: number,
): Collection {
  const whole = fallback === undefined ? selected : withFallbacks(selected, fallback, names);
  const totalOpenings = earlier + opening;
  if (variant === undefined || totalOpenings < 2) return whole;
  return whole.patch(Array.from(whole, (resource) => variant(resource, totalOpenings)), []);
}

function withFallbacks(
  selected: Collection,
  fallback: (name: string) => Resource,
  names: ReadonlySet<string>,
): Collection {
  if (selected.size === names.size) return selected;
  const missing: Resource[] = [];
  for (const name of names) if (selected.get(name) === undefined) missing.push(fallback(name));
  return selected.patch(missing, []);
}
