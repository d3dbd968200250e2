/**
 * Monotonic time. The wall clock can jump at any moment, by years on a device without a clock
 * battery, and that must not affect delays, ages or expiry. Times are therefore kept as monotonic
 * times and converted to wall-clock time only for display.
 */

const ORIGIN = Date.now() - performance.now();

/**
 * Returns milliseconds since the epoch, based on the wall clock as it was when this thread started.
 * Do not use it to validate certificates or tokens, or compare it across threads or processes.
 */
export function monotonicNow(): number {
  return Math.floor(ORIGIN + performance.now());
}

/**
 * Converts a monotonic time to the current wall clock, to within half a second. Both are in
 * milliseconds since the epoch.
 */
export function wallTimeOf(monotonic: number): number {
  // Round the offset to whole seconds, so that the same time is always displayed the same way.
  return monotonic + 1000 * Math.round((Date.now() - monotonicNow()) / 1000);
}

/** Formats a monotonic time as an RFC 3339 timestamp of the wall clock. */
export function timestampOf(monotonic: number): string {
  return new Date(wallTimeOf(monotonic)).toISOString();
}

/** The inverse of {@link timestampOf}. */
export function monotonicTimeOf(timestamp: string): number {
  return Date.parse(timestamp) - wallTimeOf(0);
}
