/**
 * Chooses restore points: snapshots that stay in the history because resources were deleted right
 * after them. Without them, emptying a folder file by file would push the last complete snapshot
 * out of the history.
 */
import { countLosses, LOSS_WINDOW } from "../safety/loss.ts";
import type { StoredSnapshot } from "./store.ts";

/** A snapshot's sequence number, and the time of the deletion after it (ms since the epoch). */
export type RestorePoint = readonly [sequence: number, lostAt: number];

/** Maximum number of restore points. They must fit in the first line of a snapshot file. */
export const MAX_RESTORE_POINTS = 8;

/**
 * Returns the restore points, oldest first, after `next` replaces `previous`. They are the snapshot
 * before the first deletion in each {@link LOSS_WINDOW}, and the one before the latest deletion.
 * The losses of a routine change do not count.
 */
export function nextRestorePoints(
  points: readonly RestorePoint[],
  previous: Pick<StoredSnapshot, "snapshot" | "sequence"> | undefined,
  { snapshot: next, savedAt: now, routine }: Omit<StoredSnapshot, "sequence">,
): readonly RestorePoint[] {
  if (previous === undefined || routine) return points;
  if (countLosses(previous.snapshot.collections, next.collections).size === 0) return points;
  const [first, latest] = [points.at(-2), points.at(-1)];
  const isSameWindow = first !== undefined && Math.abs(latest![1] - first[1]) < LOSS_WINDOW;
  const kept = isSameWindow ? points.slice(0, -1) : points;
  return [...kept, [previous.sequence, now] as const].slice(-MAX_RESTORE_POINTS);
}

/**
 * Returns the newest `keep` entries, the restore points, and the first and last entry of the newest
 * `keep` configurations, in their original order. A configuration lasts through routine changes.
 */
export function withinHistory<T extends Pick<StoredSnapshot, "sequence" | "routine">>(
  entries: readonly T[],
  keep: number,
  points: readonly RestorePoint[],
): T[] {
  const starts = entries.flatMap(({ routine }, index) => routine ? [] : [index]).slice(-keep);
  const ends = starts.slice(1).map((index) => index - 1);
  return entries.filter(({ sequence }, index) =>
    index >= entries.length - keep || starts.includes(index) || ends.includes(index) ||
    points.some(([kept]) => kept === sequence)
  );
}
