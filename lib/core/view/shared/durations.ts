/** Converts durations and clamps them to the range that clients accept. */
import { durationOf } from "../../../base/wire/duration.ts";
import type { Duration } from "../../../base/wire/messages.ts";

/**
 * The longest duration served: 24 hours, in milliseconds. Clients reject durations that overflow
 * their clocks.
 */
export const MAX_DURATION_MS = 24 * 60 * 60 * 1000;

/** Converts a Duration to milliseconds. */
export function millisecondsOf({ seconds, nanos }: Duration): number {
  return Number(seconds) * 1000 + nanos / 1_000_000;
}

/**
 * Clamps a duration to between 1 ms and {@link MAX_DURATION_MS}. Returns undefined if it is missing or not
 * positive.
 */
export function clampedDuration(time: Duration | undefined): Duration | undefined {
  if (time === undefined) return undefined;
  const ms = millisecondsOf(time);
  return ms > 0 ? durationOf(Math.min(Math.max(ms, 1), MAX_DURATION_MS)) : undefined;
}
