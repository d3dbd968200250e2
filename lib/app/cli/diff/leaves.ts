/** Spells out mappings and lists of mappings, so that each value can have a line of its own. */
import { isDeepStrictEqual } from "node:util";
import { isMapping } from "../../../base/util/is_mapping.ts";
import type { Json } from "../../../base/wire/proto_json.ts";
import { type FieldChange, pathSegment } from "../../../core/convert/field_changes.ts";

/** Returns the values below `path`, by path. A list of scalars and an empty mapping count as one. */
export function leavesOf(value: Json | undefined, path: string): Map<string, Json> {
  if (value === undefined) return new Map();
  const children = childrenOf(value, path);
  if (children.length === 0) return new Map([[path, value]]);
  return new Map(children.flatMap(([inner, child]) => [...leavesOf(child, inner)]));
}

function childrenOf(value: Json, path: string): (readonly [path: string, value: Json])[] {
  if (Array.isArray(value)) {
    return value.some(isMapping) ? value.map((item, index) => [`${path}[${index}]`, item]) : [];
  }
  if (!isMapping(value)) return [];
  return Object.entries(value).map((
    [key, field],
  ) => [path + pathSegment(key, path), field as Json]);
}

/** Divides a change into one for each value in which its sides differ. */
export function leafChanges({ path, old, new: now }: FieldChange): FieldChange[] {
  const before = leavesOf(old, path);
  const after = leavesOf(now, path);
  return [...new Set([...before.keys(), ...after.keys()])]
    .filter((leaf) => !isDeepStrictEqual(before.get(leaf), after.get(leaf)))
    .map((leaf) => ({
      path: leaf,
      ...(before.has(leaf) && { old: before.get(leaf)! }),
      ...(after.has(leaf) && { new: after.get(leaf)! }),
    }));
}
