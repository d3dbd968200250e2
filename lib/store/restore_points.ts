/**
 * Chooses restore points: snapshots that stay in the history because resources were deleted right
 * after them. Without them, emptying a folder file by file would push the last complete snapshot
 * out of the history.
 */
import { countLosses, LOSS_WINDOW } from "../snapshot/loss.ts";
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
 * Returns the newest `keep` entries, the newest `keep` that are not routine, and the restore points,
 * in their original order.
 */
export function withinHistory<T extends Pick<StoredSnapshot, "sequence" | "routine">>(
  entries: readonly T[],
  keep: number,
  points: readonly RestorePoint[],
): T[] {
  const configuration = new Set(entries.filter(({ routine }) => !routine).slice(-keep));
  return entries.filter((entry, index) =>
    index >= entries.length - keep || configuration.has(entry) ||
    points.some(([kept]) => kept === entry.sequence)
  );
}
