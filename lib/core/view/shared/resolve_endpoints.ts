/** Resolves DNS endpoints for clients that accept only IP addresses. */
import ipaddr from "ipaddr.js";
import type { Addresses, Endpoint } from "../../../base/model/service.ts";

/** Whether clients accept the string as an IP address. IPv6 zones are not accepted. */
export function isIpAddress(text: string): boolean {
  return isDottedQuad(text) || (ipaddr.IPv6.isValid(text) && !text.includes("%"));
}

/** Whether the string is an IPv4 address in its canonical form. */
export function isDottedQuad(text: string): boolean {
  return DOTTED_QUAD.test(text);
}

const OCTET = "(?:25[0-5]|2[0-4][0-9]|1[0-9][0-9]|[1-9]?[0-9])";
const DOTTED_QUAD = new RegExp(`^${OCTET}(?:\\.${OCTET}){3}$`);

const OPTIONAL = "?";

/** Returns the item of `lookUps` for a name that clients can resolve too, so that it may fail. */
export function optionalLookUp(name: string): string {
  return OPTIONAL + name;
}

export function isOptionalLookUp(lookUp: string): boolean {
  return lookUp.startsWith(OPTIONAL);
}

export function nameOfLookUp(lookUp: string): string {
  return isOptionalLookUp(lookUp) ? lookUp.slice(OPTIONAL.length) : lookUp;
}

/**
 * Replaces each DNS endpoint with its current addresses, and adds its name to `lookUps`. Returns
 * `endpoints` itself if there is none.
 */
export function resolveEndpoints(
  endpoints: readonly Endpoint[],
  addresses: Addresses,
  lookUps: Set<string>,
): readonly Endpoint[] {
  if (endpoints.every(({ address }) => isIpAddress(address))) return endpoints;
  return endpoints.flatMap((endpoint) => {
    const { address } = endpoint;
    if (isIpAddress(address)) return [endpoint];
    lookUps.add(address);
    const found = addresses.get(address) ?? [];
    return found.filter(isIpAddress).map((ip) => ({ ...endpoint, address: ip }));
  });
}
