/** The rule for when a certificate's expiry needs attention. Times are in milliseconds. */

/** A new certificate is valid from this long ago, in milliseconds, for peers with slow clocks. */
export const BACKDATE = 3_600_000;

export const EXPIRY_WARNING_MS: number = 30 * 86_400_000;

/**
 * Returns how long before its expiry a certificate is reported. `renewedLifetime` is set for the
 * certificate of an invited site. That is renewed after at most 70% of its lifetime, so it is
 * reported only when the renewal is overdue.
 */
export function expiryWarning(renewedLifetime = Infinity): number {
  return Math.min(EXPIRY_WARNING_MS, renewedLifetime / 5);
}
