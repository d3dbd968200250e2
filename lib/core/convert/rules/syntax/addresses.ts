/**
 * IP addresses and CIDR prefixes. Validation matches Go's `net/netip`, which Istio uses: no leading
 * zeros, and zones only on IPv6. Ranges are computed with ipaddr.js.
 */
import ipaddr from "ipaddr.js";
import { isIpv4 } from "../../../../base/model/address_syntax.ts";

const GROUP = /^[0-9a-fA-F]{1,4}$/;
const BITS = /^(?:0|[1-9][0-9]{0,2})$/;

/** Number of 16-bit groups in an IPv6 address. */
const GROUPS = 8;

/** Whether this is an IP address. An IPv6 address may have a zone (`fe80::1%eth0`). */
export function isAddress(text: string): boolean {
  return isIpv4(text) || isIpv6(text, true);
}

/**
 * Whether this is a CIDR prefix such as `10.0.0.0/8`. Host bits may be set; a zone is not allowed.
 */
export function isPrefix(text: string): boolean {
  const slash = text.lastIndexOf("/");
  if (slash < 0) return false;
  const address = text.slice(0, slash);
  const bits = text.slice(slash + 1);
  if (!BITS.test(bits)) return false;
  if (isIpv4(address)) return Number(bits) <= 32;
  return isIpv6(address, false) && Number(bits) <= 128;
}

/** Whether this is a valid service address: a prefix if it has exactly one slash, else an IP. */
export function isAddressOrPrefix(text: string): boolean {
  const slash = text.indexOf("/");
  const single = slash >= 0 && text.indexOf("/", slash + 1) < 0;
  return single ? isPrefix(text) : isAddress(text);
}

/** An address range in one family. The bounds are fixed-width hex, so they compare as strings. */
export interface AddressRange {
  readonly first: string;
  readonly last: string;
}

/** Returns the range covered by an address or prefix, or undefined if the input is neither. */
export function toRange(text: string): AddressRange | undefined {
  if (!isAddressOrPrefix(text)) return undefined;
  const [address, bits] = split(text);
  const bytes = ipaddr.parse(address).toByteArray();
  const free = bytes.length * 8 - (bits ?? bytes.length * 8);
  return { first: hex(bytes, free, 0x00), last: hex(bytes, free, 0xff) };
}

/** Whether Istio warns of this service address, because it matches all or very many destinations. */
export function isBroad(text: string): boolean {
  const range = text.includes("%") ? undefined : toRange(text);
  if (range === undefined) return false;
  const [address, bits] = split(text);
  if (bits === undefined) return ipaddr.process(address).toByteArray().every((byte) => byte === 0);
  return bits < 8 || (/:0+$/.test(range.first) && range.first !== range.last);
}

function split(text: string): [address: string, bits: number | undefined] {
  const address = text.replace(/%.*$/s, "");
  const slash = address.indexOf("/");
  return slash < 0
    ? [address, undefined]
    : [address.slice(0, slash), Number(address.slice(slash + 1))];
}

/** Formats bytes as hex with a family prefix, taking the lowest `free` bits from `fill`. */
function hex(bytes: readonly number[], free: number, fill: number): string {
  const digits = bytes.map((byte, index) => {
    const below = Math.min(8, Math.max(0, free - (bytes.length - 1 - index) * 8));
    const mask = (1 << below) - 1;
    return ((byte & ~mask) | (fill & mask)).toString(16).padStart(2, "0");
  });
  return (bytes.length === 4 ? "4:" : "6:") + digits.join("");
}

function isIpv6(text: string, zoneAllowed: boolean): boolean {
  const percent = text.indexOf("%");
  if (percent >= 0 && (!zoneAllowed || percent === text.length - 1)) return false;
  const address = percent < 0 ? text : text.slice(0, percent);
  if (!address.includes(":")) return false;
  const halves = address.split("::");
  if (halves.length > 2) return false;
  const counts = halves.map((half, index) =>
    half === "" && halves.length === 2 ? 0 : countGroups(half, index === halves.length - 1)
  );
  const total = counts.reduce((sum, count) => sum + count, 0);
  return halves.length === 2 ? total < GROUPS : total === GROUPS;
}

/**
 * Counts colon-separated groups; a trailing IPv4 address counts as two. NaN if a group is invalid.
 */
function countGroups(text: string, last: boolean): number {
  const groups = text.split(":");
  const tail = groups.at(-1)!;
  const embedded = last && tail.includes(".") && isIpv4(tail);
  const plain = embedded ? groups.slice(0, -1) : groups;
  if (!plain.every((group) => GROUP.test(group))) return NaN;
  return groups.length + (embedded ? 1 : 0);
}
