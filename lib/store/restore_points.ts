/**
 * Chooses restore points: snapshots that stay in the history because resources were deleted right
 * after them. Without them, emptying a folder file by file would push the last complete snapshot
 * out of the history.
 */
import { countLosses, LOSS_WINDOW } from "../snapshot/loss.ts";
import type { Snapshot } from "../snapshot/snapshot.ts";
import type { StoredSnapshot } from "./store.ts";

/** A snapshot's sequence number, and the time of the deletion after it (ms since the epoch). */
export type RestorePoint = readonly [sequence: number, lostAt: number];

/** Maximum number of restore points. They must fit in the first line of a snapshot file. */
export const MAX_RESTORE_POINTS = 8;

/**
 * Returns the restore points, oldest first, after `next` replaces `previous`. They are the snapshot
 * before the first deletion in each {@link LOSS_WINDOW}, and the one before the latest deletion.
 */
export function nextRestorePoints(
  points: readonly RestorePoint[],
  previous: Pick<StoredSnapshot, "snapshot" | "sequence"> | undefined,
  next: Snapshot,
  now: number,
): readonly RestorePoint[] {
  if (previous === undefined) return points;
  if (countLosses(previous.snapshot.collections, next.collections).size === 0) return points;
  const [first, latest] = [points.at(-2), points.at(-1)];
  const isSameWindow = first !== undefined && Math.abs(latest![1] - first[1]) < LOSS_WINDOW;
  const kept = isSameWindow ? points.slice(0, -1) : points;
  return [...kept, [previous.sequence, now] as const].slice(-MAX_RESTORE_POINTS);
}

/** Returns the newest `keep` entries and the restore points, in their original order. */
export function withinHistory<T extends { readonly sequence: number }>(
  entries: readonly T[],
  keep: number,
  points: readonly RestorePoint[],
): T[] {
  return entries.filter(({ sequence }, index) =>
    index >= entries.length - keep || points.some(([kept]) => kept === sequence)
  );
}
