/** Detects an edge of 0.3.0 or older that did not keep its renewal. Later ones report that. */
import { expiryWarning } from "../../base/model/certificate_expiry.ts";
import type { SiteContact, SiteProblem } from "../../base/model/fleet.ts";

/** A new certificate reaches its edge within this many milliseconds. */
const DELIVERY_TIME = 30_000;
/** A certificate's dates have whole seconds. */
const PRECISION = 1000;

export const DROPPED_RENEWAL: SiteProblem = {
  kind: "certificate",
  severity: "warning",
  message: "the site connected with an earlier certificate, so it has not saved its renewal",
  remedy: "free disk space at the site, or make its TLS folder writable",
};

/** Times are in milliseconds since the epoch. */
export function hasDroppedRenewal(
  { connectedAt, certificateExpires, report }: SiteContact,
  { issued, expires }: { readonly issued: number; readonly expires: number },
  now: number,
): boolean {
  if (connectedAt === undefined || certificateExpires === undefined) return false;
  if (report !== undefined && !report.version.startsWith("0.3.")) return false;
  const presented = Date.parse(certificateExpires);
  // An edge reports an overdue certificate, so one that does not has saved its renewal since.
  const isOverdue = presented - now <= expiryWarning(expires - issued);
  if (isOverdue && report !== undefined && report.certificateExpires === undefined) return false;
  return Date.parse(connectedAt) > issued + DELIVERY_TIME && presented < expires - PRECISION;
}
