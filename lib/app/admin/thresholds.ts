/** The points at which `pinnace status` and the status page highlight a condition. */

/** The age of an unacknowledged push, in milliseconds. */
export const ACK_OVERDUE_MS = 10_000;

export { EXPIRY_WARNING_MS } from "../../base/model/certificate_expiry.ts";
