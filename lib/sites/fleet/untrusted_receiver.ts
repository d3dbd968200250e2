/** The words for sites that cannot verify the receiver's certificate. Their open streams hide it. */
import { listFirst } from "../../base/util/text.ts";
import type { SiteProblem } from "../../base/model/fleet.ts";

const MAX_NAMES = 5;

const REMEDY = "serve a valid certificate from the earlier CA, with both CAs in ca.crt, until " +
  "`pinnace sites list` shows that all sites have confirmed them";

const RENEWAL = "renew it with `pinnace certs renew`, and do not restart the receiver before that";

export const UNTRUSTED_RECEIVER: SiteProblem = {
  kind: "alert",
  severity: "error",
  message: "no CA that the site has confirmed verifies the receiver's certificate, " +
    "so it cannot connect again",
  remedy: REMEDY,
};

export const EXPIRED_RECEIVER: SiteProblem = {
  kind: "alert",
  severity: "error",
  message: "the receiver's certificate has expired, so the site cannot connect again",
  remedy: RENEWAL,
};

/** Returns the message of the alert. */
export function describeDistrust(names: readonly string[], hasExpired: boolean): string {
  const sites = listFirst(names, MAX_NAMES);
  const cause = hasExpired
    ? `the receiver's certificate has expired: ${sites}; ${RENEWAL}`
    : `no CA that they have confirmed verifies the receiver's certificate: ${sites}; ${REMEDY}`;
  return `these sites cannot connect again, because ${cause}`;
}
