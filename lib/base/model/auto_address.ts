/** Virtual IPs for services that have none: which can get one, and how it is allocated. */
import { createHash } from "node:crypto";
import ipaddr from "ipaddr.js";
import type { EntryOutline } from "./conversion.ts";
import type { ServicePort } from "./service.ts";
import { isOpaque } from "./opaque_protocol.ts";

/** The range of `auto`. It is part of the reserved 240.0.0.0/4, which the internet never routes. */
export const AUTO_RANGE = "248.0.0.0/6";

/**
 * Holds the IPv6 form of each address of `auto`. The range is unique local, so clients with both
 * families keep preferring IPv4: https://www.rfc-editor.org/rfc/rfc6724#section-2.1
 */
export const AUTO_RANGE_V6 = "fd70:696e:6e61::/96";

/** The ranges from which Istio allocates virtual IPs. */
export const ISTIO_RANGE = "240.240.0.0/16";
export const ISTIO_RANGE_V6 = "2001:2::/48";

/**
 * Returns an address of `range`, a CIDR of four or more, other than its first and last.
 *
 * The address depends only on the arguments, so edges agree without coordination, and two hosts may
 * collide. Users copy it into DNS: the hash must never change.
 */
export function allocateAddress(range: string, namespace: string, host: string): string {
  const prefixLength = Number(range.split("/")[1]);
  const usable = 2 ** ((range.includes(":") ? 128 : 32) - prefixLength) - 2;
  const digest = createHash("sha256").update(`${namespace}/${host.toLowerCase()}`).digest();
  return addressAt(range, 1 + digest.readUIntBE(0, 6) % usable);
}

/** Embeds an address of `auto` in {@link AUTO_RANGE_V6}, so that it adds no collision. */
export function ipv6FormOf(address: string): string {
  const { octets } = ipaddr.IPv4.parse(address);
  return addressAt(AUTO_RANGE_V6, octets.reduce((sum, octet) => sum * 256 + octet));
}

/** `offset` must be less than the size of the range. */
function addressAt(range: string, offset: number): string {
  const family = range.includes(":") ? ipaddr.IPv6 : ipaddr.IPv4;
  const bytes = family.networkAddressFromCIDR(range).toByteArray();
  for (let at = bytes.length - 1, rest = offset; rest > 0; at--) {
    bytes[at]! += rest % 256;
    rest = Math.floor(rest / 256);
  }
  return ipaddr.fromByteArray(bytes).toString();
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

interface Dialled {
  readonly addresses: readonly string[];
  readonly endpoints: readonly { readonly address: string }[];
  readonly resolution: string | number;
}

/** Whether an entry lists an address at which only a proxy answers. */
export function listsVirtualIp({ addresses, endpoints, resolution }: Dialled): boolean {
  return resolution !== "NONE" &&
    addresses.some((one) =>
      !one.includes("/") && !endpoints.some(({ address }) => address === one)
    );
}

interface Routing extends Pick<EntryOutline, "namespace" | "hosts"> {
  readonly ports: readonly Pick<ServicePort, "protocol">[];
}

/** Whether the labels of an entry ask Istio not to allocate an address for it. */
export function declinesAllocation(labels: Readonly<Record<string, string>>): boolean {
  return labels["networking.istio.io/enable-autoallocate-ip"]?.toUpperCase() === "FALSE";
}

/**
 * Whether an entry without addresses can get one, with no change for callers that lack DNS capture.
 * Sidecars route HTTP by its host, but any other port only by the address once there is one. That
 * is harmless for a single generated host, which DNS does not know. `domain` is `defaults.domain`,
 * where that is known.
 */
export function isAddressHarmless({ namespace, hosts, ports }: Routing, domain?: string): boolean {
  if (ports.every(({ protocol }) => /^(?:http2?|grpc(?:-web)?)$/i.test(protocol))) return true;
  if (hosts.length !== 1) return false;
  return hosts[0]!.includes(`.${namespace}.svc.`) ||
    (domain !== undefined && hosts[0]!.endsWith(`.${namespace}.${domain}`));
}

/**
 * Whether an entry without addresses gets one on its way to istiod over `xds://`. A service with a
 * plain TCP port lacks one only if its file says `addresses: []`, so as to take the whole port.
 */
export function getsAddressOverXds(
  entry: Routing & Pick<EntryOutline, "resolution">,
  domain?: string,
): boolean {
  return canHaveVirtualIp(entry) && !entry.ports.some(isPlainTcp) &&
    isAddressHarmless(entry, domain);
}

/** Whether an item of `addresses`, or the value of `defaults.addresses`, is the word `auto`. */
export function isAuto(written: string): boolean {
  return written.toLowerCase() === "auto";
}

/** Replaces `auto` in a written list by the host's address from `range`. */
export function withAutoAddress(
  written: readonly string[],
  { namespace, host, range = AUTO_RANGE }: {
    namespace: string;
    host: string;
    range?: string | undefined;
  },
): string[] {
  return written.map((one) => isAuto(one) ? allocateAddress(range, namespace, host) : one);
}

type Addressed = Pick<EntryOutline, "namespace" | "hosts" | "addresses">;

/** Returns the addresses of a service that were allocated from `range`, or by any instance with `auto`. */
export function allocatedAddressesOf(
  { namespace, hosts, addresses }: Addressed,
  range: string = AUTO_RANGE,
): string[] {
  if (addresses.length === 0 || hosts.length === 0) return [];
  const ofAuto = allocateAddress(AUTO_RANGE, namespace, hosts[0]!);
  const own = [ofAuto];
  if (range !== AUTO_RANGE) own.push(allocateAddress(range, namespace, hosts[0]!));
  if (addresses.length > 1 && addresses.includes(ofAuto)) own.push(ipv6FormOf(ofAuto));
  return addresses.filter((one) => own.includes(one));
}

/** Whether a service has addresses, and only allocated ones. */
export function hasAllocatedAddress(service: Addressed, range?: string): boolean {
  const { length } = service.addresses;
  return length > 0 && allocatedAddressesOf(service, range).length === length;
}
