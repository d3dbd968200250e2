/** Parses IP address ranges into a canonical form. */
import ipaddr from "ipaddr.js";
import type { CidrRange } from "../../../base/wire/messages.ts";
import { isDottedQuad } from "../shared/resolve_endpoints.ts";

/** A CIDR range. */
export interface Prefix {
  /** The canonical form, such as `10.0.0.0/8`. */
  readonly text: string;
  readonly address: string;
  readonly bits: number;
}

/** Returns the distinct ranges of the addresses, skipping invalid ones. */
export function prefixesOf(addresses: readonly string[]): readonly Prefix[] {
  return distinct(addresses.map(prefixOf).filter((prefix) => prefix !== undefined));
}

export function distinct(prefixes: readonly Prefix[]): readonly Prefix[] {
  if (prefixes.length < 2) return prefixes;
  return [...new Map(prefixes.map((prefix) => [prefix.text, prefix])).values()];
}

export function isSingleAddress({ address, bits }: Prefix): boolean {
  return bits === (address.includes(":") ? 128 : 32);
}

function prefixOf(text: string): Prefix | undefined {
  if (isDottedQuad(text)) return { text: `${text}/32`, address: text, bits: 32 };
  const slash = text.indexOf("/");
  const host = slash < 0 ? text : text.slice(0, slash);
  if (!ipaddr.isValid(host) || host.includes("%")) return undefined;
  const parsed = ipaddr.parse(host);
  const all = parsed.kind() === "ipv4" ? 32 : 128;
  const bits = slash < 0 ? all : Number(text.slice(slash + 1));
  if (!Number.isInteger(bits) || bits < 0 || bits > all) return undefined;
  const network = parsed.kind() === "ipv4"
    ? ipaddr.IPv4.networkAddressFromCIDR(`${parsed}/${bits}`)
    : ipaddr.IPv6.networkAddressFromCIDR(`${parsed}/${bits}`);
  const address = network.toString();
  return { text: `${address}/${bits}`, address, bits };
}

/** Whether `outer` contains all of `inner`. */
export function contains(outer: Prefix, inner: Prefix): boolean {
  const [network, address] = [ipaddr.parse(outer.address), ipaddr.parse(inner.address)];
  return network.kind() === address.kind() && inner.bits >= outer.bits &&
    address.match(network, outer.bits);
}

export function cidrRange({ address, bits }: Prefix): CidrRange {
  return { addressPrefix: address, prefixLen: { value: bits } };
}
