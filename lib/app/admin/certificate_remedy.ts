/** The remedy for the dates of a certificate, which `pinnace status` and the pages share. */
import { checkClock } from "../../base/model/certificate_expiry.ts";
import { expiryPrefix } from "../../base/model/wire_phrases.ts";
import type { Status } from "./status_schema.ts";

type Certificate = Status["certificates"][number];

const RENEW_BY_HAND = "to renew it, see `pinnace certs renew --help`";

const RENEWS_ITSELF = "the edge renews it as soon as it reaches its receiver, which " +
  "`pinnace check` tests";

/** Only the certificate of an invited site has a time at which its renewal is overdue. */
export function isRenewedByEdge({ warnAt }: Certificate): boolean {
  return warnAt !== undefined;
}

/** Whether the certificate's `problem` consists only in its end date. */
export function isExpiryProblem({ subject = "", problem = "" }: Certificate): boolean {
  return (["expired", "expires"] as const)
    .some((verb) => problem.startsWith(expiryPrefix(subject, verb)));
}

/** Returns the remedy for a certificate that is due or has expired. `now` is in milliseconds. */
export function expiryRemedy(certificate: Certificate, now: number): string {
  const { subject = "", problem = "", notAfter = "" } = certificate;
  const renewal = isRenewedByEdge(certificate) ? RENEWS_ITSELF : RENEW_BY_HAND;
  const hasExpiredHere = Date.parse(notAfter) <= now;
  if (!hasExpiredHere && problem.startsWith(expiryPrefix(subject, "expired"))) {
    return "the instance takes it for expired, so check the clock of its machine";
  }
  // A renewal that is overdue, too, may only look so.
  const mayBeClock = hasExpiredHere || isRenewedByEdge(certificate);
  return mayBeClock ? `${checkClock(now)}; if that is right, ${renewal}` : renewal;
}
