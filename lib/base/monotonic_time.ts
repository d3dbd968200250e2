/**
 * Time that does not jump. The machine's clock may be set at any moment, by years on a device without
 * a battery; waits, ages and expiries must not notice. So times are kept as steady times, and turned
 * into the machine's only to be shown.
 *
 * @module
 */

const ORIGIN = Date.now() - performance.now();

/**
 * Milliseconds since the epoch by the machine's clock as it was set when this thread began. Not for
 * certificates and tokens, nor to be compared with a time of another thread or process.
 */
export function monotonicNow(): number {
  return Math.floor(ORIGIN + performance.now());
}

/** A steady time by the machine's clock as it is set now, to half a second. Milliseconds since the epoch. */
export function wallTimeOf(steady: number): number {
  // In whole seconds, so that one time is shown alike each time.
  return steady + 1000 * Math.round((Date.now() - monotonicNow()) / 1000);
}
