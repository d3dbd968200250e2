/** Virtual IPs for TCP services that have none, as `defaults.addresses` allocates them. */
import { createHash } from "node:crypto";
import ipaddr from "ipaddr.js";
import type { EntryOutline } from "./conversion.ts";
import type { ServicePort } from "./service.ts";
import { isOpaque } from "./opaque_protocol.ts";

/** The range of `auto`. It is part of the reserved 240.0.0.0/4, which the internet never routes. */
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

/** Whether the protocol lacks a host header or SNI that would identify the service. */
export function isPlainTcp({ protocol }: Pick<ServicePort, "protocol">): boolean {
  return isOpaque(protocol);
}

/** With resolution NONE, a proxy forwards to the address that was dialled, so it must be real. */
export function canHaveVirtualIp(
  { hosts, resolution }: Pick<EntryOutline, "hosts" | "resolution">,
): boolean {
  return resolution !== "NONE" && hosts.length > 0 && !hosts.some((host) => host.startsWith("*"));
}

/** Whether a service's address was allocated from `range`, or by any instance with `auto`. */
export function hasAllocatedAddress(
  { namespace, hosts, addresses }: Pick<EntryOutline, "namespace" | "hosts" | "addresses">,
  range: string = AUTO_RANGE,
): boolean {
  return addresses.length === 1 && hosts.length > 0 &&
    [range, AUTO_RANGE].some((one) => allocateAddress(one, namespace, hosts[0]!) === addresses[0]);
}
