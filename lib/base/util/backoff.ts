/** Exponential backoff with jitter, so that many clients do not retry at the same time. */

/** The initial and maximum delay, in milliseconds. */
export interface Backoff {
  readonly initial: number;
  readonly max: number;
}

/** The backoff for outbound connections: 1 s to 30 s. */
export const DIAL_BACKOFF: Backoff = { initial: 1000, max: 30_000 };

/**
 * Whether a connection that was up for so many milliseconds resets the backoff. A peer that crashes
 * in a loop is thus retried slowly, but a balancer that ends every stream after 9 s delays nothing.
 */
export function resetsBackoff(upFor: number): boolean {
  return upFor >= 5000;
}

/**
 * Returns the delay in milliseconds before retry number `attempt`, starting at 1. `random` (0 to 1)
 * reduces the exponential delay by up to half.
 */
export function backoffDelay(attempt: number, random: number, bounds: Backoff): number {
  const delay = Math.min(bounds.max, bounds.initial * 2 ** Math.min(attempt - 1, 30));
  return delay * (1 - random / 2);
}
