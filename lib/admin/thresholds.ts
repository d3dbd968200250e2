/** The points at which `pinnace status` and the status page highlight a condition. */

/** The age of an unacknowledged push, in milliseconds. */
export const ACK_OVERDUE_MS = 10_000;

/** The remaining lifetime of a certificate, in milliseconds. */
export const EXPIRY_WARNING_MS: number = 30 * 86_400_000;
