/** Gives the TCP services of confined sources their virtual IPs. */
import { isIPv6 } from "node:net";
import {
  allocateAddress,
  AUTO_RANGE,
  canHaveVirtualIp,
  ipv6FormOf,
} from "../model/auto_address.ts";
import type { Resource } from "../model/resource.ts";
import type { Resolution } from "../model/service.ts";
import { editEntry } from "../snapshot/endpoints.ts";
import type { Claims } from "../snapshot/grants/claims.ts";
import { SERVICE_ENTRY } from "../snapshot/instances.ts";
import { hasStandIn, isMarked } from "../tunnel/marks.ts";
import { decodeEntry } from "../wire/decode_entry.ts";

/**
 * Adds the address of `defaults.addresses: auto`, so that the service captures no port.
 *
 * Its IPv6 form is added here, because receivers up to 0.3.0 would refuse it from an edge. It needs
 * a sign that clients have IPv6: Istio's DNS gives every pod all of an entry's `addresses`, whatever
 * their family. See `getAllAddressesForProxy` in
 * https://github.com/istio/istio/blob/master/pilot/pkg/model/service.go
 */
export function withVirtualIps(
  resource: Resource,
  { sharedListener, isAllocated, namespace }: Claims,
  isIpv6Mesh: boolean,
): Resource {
  const decoded = sharedListener === "tcp" || isAllocated ? decodeEntry(resource) : undefined;
  if (decoded === undefined) return resource;
  const { hosts, resolution, endpoints, addresses: sent } = decoded.entry;
  if (!canHaveVirtualIp({ hosts, resolution: resolution as Resolution })) return resource;
  const ipv4 = sent[0] ?? allocateAddress(AUTO_RANGE, namespace, hosts[0]!);
  const isCalledOverIpv6 = isIpv6Mesh ||
    (endpoints.some(({ address }) => isIPv6(address)) && !isTunnelled(resource));
  const addresses = isCalledOverIpv6 ? [ipv4, ipv6FormOf(ipv4)] : [ipv4];
  return addresses.length > sent.length ? editEntry(resource, decoded, { addresses }) : resource;
}

function isTunnelled(entry: Resource): boolean {
  return isMarked(SERVICE_ENTRY, entry) || hasStandIn(SERVICE_ENTRY, entry);
}
