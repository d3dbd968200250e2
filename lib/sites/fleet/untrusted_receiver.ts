/** The words for sites that cannot verify the receiver's certificate. Their open streams hide it. */
import { listFirst } from "../../base/util/text.ts";
import type { SiteProblem } from "../../base/model/fleet.ts";

const MAX_NAMES = 5;

const REMEDY = "serve a valid certificate from the earlier CA, with both CAs in ca.crt, until " +
  "`pinnace sites list` shows that all sites have confirmed them";

export const UNTRUSTED_RECEIVER: SiteProblem = {
  kind: "alert",
  severity: "error",
  message: "no CA that the site has confirmed verifies the receiver's certificate, " +
    "so it cannot connect again",
  remedy: REMEDY,
};

/** Returns the message of the alert. */
export function describeDistrust(names: readonly string[]): string {
  const sites = listFirst(names, MAX_NAMES);
  return `these sites cannot connect again, because no CA that they have confirmed verifies ` +
    `the receiver's certificate: ${sites}; ${REMEDY}`;
}
