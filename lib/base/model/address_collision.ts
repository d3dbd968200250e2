/**
 * Two services can get the same virtual IP, which is a hash of the host, or list addresses that
 * overlap. A proxy then sends the connections of both to one of them, if they also have a TCP port and
 * a caller in common. Every route blocks the change that would bring such a pair about, with this
 * rule. A manifest may list any address, as in Istio. No I/O.
 */
import ipaddr from "ipaddr.js";
import { audienceOf, audiencesOverlap, type Exported } from "./audience.ts";
import { allocateAddress } from "./auto_address.ts";
import { REGISTRY_ANNOTATION } from "./registry_annotation.ts";
import { formatHostPort } from "../util/host_port.ts";

export const COLLISION_RULE = { id: "pinnace/address-collision", severity: "error" } as const;

/** `true` on the ServiceEntry of a service that nothing else would tell from a manifest. */
export const LISTED_ADDRESSES_ANNOTATION = "pinnace-listed-addresses";

/** An entry with one of these annotations is not a manifest. */
export const SERVICE_MARKS: readonly string[] = [REGISTRY_ANNOTATION, LISTED_ADDRESSES_ANNOTATION];

/** The older service must keep its address, because its callers have resolved it already. */
const VIRTUAL_IP_REMEDY = "give the newer of the two another host, or an unused IP, as in " +
  "`addresses: [240.0.0.10]`";

const LISTED_ADDRESS_REMEDY = "list in `addresses` of each only its own IPs, or keep only `auto`";

/** The smallest range of `defaults.addresses` has 256 addresses. */
const MIN_RANGE_BITS = 8;

export interface AddressUser extends Exported {
  readonly hosts: readonly string[];
  readonly addresses: readonly string[];
  /**
   * Whether it is a service or a registry's entry, and not a manifest. By default it counts as a
   * service if it has a virtual IP. Any other service has one of the {@link SERVICE_MARKS}.
   */
  readonly isService?: boolean | undefined;
}

/** The address or CIDR, and the number of a plain TCP port. */
export interface Listener {
  readonly address: string;
  readonly port: number;
}

export function listenersOf(addresses: readonly string[], tcpPorts: readonly number[]): Listener[] {
  return addresses.flatMap((address) => tcpPorts.map((port) => ({ address, port })));
}

export function listenerKey({ address, port }: Listener): string {
  return `${address}:${port}`;
}

/** Returns the key under which to index a {@link listenerKey}, besides itself. */
export function groupKeyOf(key: string): string {
  return `${key.includes("/") ? "ranges" : "addresses"} ${key.slice(key.lastIndexOf(":"))}`;
}

/** Returns the index keys that find every listener which may overlap that of a {@link listenerKey}. */
export function rivalKeysOf(key: string): string[] {
  const port = key.slice(key.lastIndexOf(":"));
  return [key.includes("/") ? `addresses ${port}` : key, `ranges ${port}`];
}

/** Returns the one of `others`, which all have the listener's port, that a service collides with. */
export function findRival<Other>(
  { address }: Listener,
  service: AddressUser,
  others: ReadonlySet<Other>,
  describe: (other: Other) => AddressUser,
): Other | undefined {
  return others.values().find((one) => {
    const other = describe(one);
    return other.addresses.some((theirs) => collide([service, address], [other, theirs])) &&
      !shareHost(service, other) && audiencesOverlap(audienceOf(service), audienceOf(other));
  });
}

type Use = readonly [user: AddressUser, address: string];

/** A virtual IP within another's range does no harm, since proxies prefer the narrower match. */
function collide(...uses: readonly [Use, Use]): boolean {
  if (!overlap(uses[0][1], uses[1][1])) return false;
  const virtual = uses.filter(([user, address]) => isAllocatedTo(address, user));
  return virtual.length === 2 || (virtual.length === 0 && uses.every(([user]) => isService(user)));
}

function overlap(a: string, b: string): boolean {
  if (a === b) return true;
  const [one, other] = [a, b].map(rangeOf);
  return one !== undefined && one[0].kind() === other?.[0].kind() &&
    one[0].match(other[0], Math.min(one[1], other[1]));
}

function rangeOf(text: string): ReturnType<typeof ipaddr.parseCIDR> | undefined {
  const cidr = text.includes("/") ? text : `${text}/${text.includes(":") ? 128 : 32}`;
  return ipaddr.isValidCIDR(cidr) ? ipaddr.parseCIDR(cidr) : undefined;
}

function isService(user: AddressUser): boolean {
  return user.isService ?? user.addresses.some((one) => isAllocatedTo(one, user));
}

export function shareHost(a: AddressUser, b: AddressUser): boolean {
  const hosts = new Set(a.hosts.map((host) => host.toLowerCase()));
  return b.hosts.some((host) => hosts.has(host.toLowerCase()));
}

/**
 * Whether a service has the host of an earlier version, under any name, and no further callers. It
 * is then no newcomer to the listeners of that version.
 */
export function continues(service: AddressUser, earlier: AddressUser): boolean {
  const now = audienceOf(service);
  const before = audienceOf(earlier);
  return service.hosts[0]?.toLowerCase() === earlier.hosts[0]?.toLowerCase() &&
    (before === "*" || (now !== "*" && now.every((namespace) => before.includes(namespace))));
}

/** `other` names the service that has the listener. A site is not told that name. */
export function explainCollision(
  { address, port }: Listener,
  service: AddressUser,
  other = "another service",
): { readonly reason: string; readonly remedy: string } {
  const isVirtual = isAllocatedTo(address, service);
  const subject = isVirtual
    ? `its virtual IP and TCP port ${formatHostPort(address, port)} are also those of`
    : `on the TCP port ${port}, its address ${address} overlaps one of`;
  return {
    reason: `${subject} ${other}, so the callers of one would reach the other`,
    remedy: `${isVirtual ? VIRTUAL_IP_REMEDY : LISTED_ADDRESS_REMEDY}; for a service of a ` +
      "registry, write that key in `overrides`, under the name that the service has in the registry",
  };
}

/** A receiver does not know the `defaults.addresses` of an edge, so every size of range is tried. */
export function isAllocatedTo(address: string, { namespace, hosts: [host] }: AddressUser): boolean {
  if (host === undefined || address.includes("/") || !ipaddr.isValid(address)) return false;
  const longest = (address.includes(":") ? 128 : 32) - MIN_RANGE_BITS;
  for (let length = 1; length <= longest; length++) {
    if (allocateAddress(`${address}/${length}`, namespace, host) === address) return true;
  }
  return false;
}
