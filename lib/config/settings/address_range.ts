/** The schema of `defaults.addresses`. */
import ipaddr from "ipaddr.js";
import * as z from "zod";
import { AUTO_RANGE, ISTIO_RANGE } from "../../model/auto_address.ts";
import { advised } from "./traits.ts";

const HINT = "write `auto`, or an unused IPv4 range such as 198.18.0.0/15";

/** In a smaller range, a handful of services would already collide. */
const MAX_PREFIX_LENGTH = 24;

const RESERVED: Readonly<Record<string, string>> = {
  [ISTIO_RANGE]: "from which Istio allocates addresses",
  "0.0.0.0/8": "to which clients cannot connect",
  "127.0.0.0/8": "the loopback range",
  "169.254.0.0/16": "the link-local range",
  "224.0.0.0/4": "the multicast range",
};

/** `auto` or a CIDR, converted to a CIDR. */
export const addressRange = advised(
  z.string().superRefine((written, context) => {
    const message = rangeProblem(toRange(written));
    if (message === undefined) return;
    context.addIssue({ code: "custom", message });
  }),
  (value) => value === false ? "to allocate no addresses, remove the key" : HINT,
).meta({
  description: "IPv4 range from which TCP services without `addresses` get a virtual IP. " +
    `auto means ${AUTO_RANGE}. Default: none.`,
  examples: ["auto", "198.18.0.0/15"],
}).transform(toRange);

function toRange(written: string): string {
  return written.toLowerCase() === "auto" ? AUTO_RANGE : written;
}

function rangeProblem(range: string): string | undefined {
  if (!ipaddr.IPv4.isValidCIDRFourPartDecimal(range)) return "must be `auto` or an IPv4 CIDR";
  const cidr = ipaddr.IPv4.parseCIDR(range);
  if (cidr[1] > MAX_PREFIX_LENGTH) return `must be a /${MAX_PREFIX_LENGTH} or a larger range`;
  for (const [reserved, reason] of Object.entries(RESERVED)) {
    const other = ipaddr.IPv4.parseCIDR(reserved);
    if (cidr[0].match(other) || other[0].match(cidr)) return `overlaps ${reserved}, ${reason}`;
  }
  return undefined;
}
