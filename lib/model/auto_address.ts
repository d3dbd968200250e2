/** Virtual IPs for TCP services that have none, as `defaults.addresses` allocates them. */
import { createHash } from "node:crypto";
import ipaddr from "ipaddr.js";

/** What `auto` stands for. It is part of the reserved 240.0.0.0/4, which the internet never routes. */
export const AUTO_RANGE = "248.0.0.0/6";

/** The range from which Istio allocates virtual IPs. */
export const ISTIO_RANGE = "240.240.0.0/16";

/**
 * Returns an address of `range`, an IPv4 CIDR of /30 or larger, other than its first and last.
 *
 * The address depends only on the arguments, so edges agree without coordination, and two hosts may
 * collide. Users copy it into DNS: the hash must never change.
 */
export function allocateAddress(range: string, namespace: string, host: string): string {
  const prefixLength = ipaddr.IPv4.parseCIDR(range)[1];
  const usable = 2 ** (32 - prefixLength) - 2;
  const { octets } = ipaddr.IPv4.networkAddressFromCIDR(range);
  const network = octets.reduce((sum, octet) => sum * 256 + octet);
  const digest = createHash("sha256").update(`${namespace}/${host.toLowerCase()}`).digest();
  const address = network + 1 + digest.readUIntBE(0, 6) % usable;
  return [24, 16, 8, 0].map((shift) => (address >>> shift) & 255).join(".");
}
