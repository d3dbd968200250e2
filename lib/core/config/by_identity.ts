/** Saves work on the objects that a load shares with the one before. */
import { listEdit } from "../../base/util/indexes/list_edit.ts";

/**
 * Returns the entries that only `old` has and those that only `next` has. Neither may have
 * duplicates. An edit usually leaves both ends of a list alone, so those are skipped first.
 */
export function differing<T>(old: readonly T[], next: readonly T[]): [removed: T[], added: T[]] {
  const { start, removed, added } = listEdit(old, next);
  const [before, after] = [new Set(old.slice(start, start + removed)), new Set(added)];
  return [[...before.difference(after)], [...after.difference(before)]];
}
