/** Sets of strings by service, as they are kept in memory and in `health.state`. */
import { isMapping } from "../../base/util/is_mapping.ts";

/** Whether an item of `health.state` names a service, and has a list of strings in `field`. */
export function isSavedKeys(item: unknown, field: string): boolean {
  if (!isMapping(item) || typeof item.service !== "string") return false;
  const keys = item[field];
  return Array.isArray(keys) && keys.every((key) => typeof key === "string");
}

/** Replaces the keys of a service, and keeps no empty set. Returns whether they have changed. */
export function replaceKeys(
  byService: Map<string, ReadonlySet<string>>,
  name: string,
  keys: ReadonlySet<string>,
): boolean {
  if (keys.symmetricDifference(byService.get(name) ?? new Set()).size === 0) return false;
  if (keys.size === 0) byService.delete(name);
  else byService.set(name, keys);
  return true;
}
