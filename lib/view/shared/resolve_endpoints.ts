/** Resolves DNS endpoints for clients that accept only IP addresses. */
import ipaddr from "ipaddr.js";
import type { Addresses, Endpoint } from "../../model/service.ts";

/** Whether clients accept the string as an IP address. IPv6 zones are not accepted. */
export function isIpAddress(text: string): boolean {
  return ipaddr.IPv4.isValidFourPartDecimal(text) ||
    (ipaddr.IPv6.isValid(text) && !text.includes("%"));
}

/** Replaces each DNS endpoint with its current addresses, and adds its name to `lookUps`. */
export function resolveEndpoints(
  endpoints: readonly Endpoint[],
  addresses: Addresses,
  lookUps: Set<string>,
): Endpoint[] {
  return endpoints.flatMap((endpoint) => {
    const { address } = endpoint;
    if (isIpAddress(address)) return [endpoint];
    lookUps.add(address);
    const found = addresses.get(address) ?? [];
    return found.filter(isIpAddress).map((ip) => ({ ...endpoint, address: ip }));
  });
}
