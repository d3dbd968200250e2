/**
 * Two sites of a shared host may both list an endpoint such as 192.168.1.10, which leads to only
 * one machine. This file finds such private addresses, for a warning.
 */
import { Multimap } from "../../base/util/indexes/multimap.ts";
import { isPrivateAddress } from "../../base/model/private_address.ts";
import type { SiteName } from "./offer.ts";

export interface SiteEndpoint {
  readonly site: SiteName;
  readonly address: string;
  readonly network: string;
}

export interface SameAddress {
  readonly address: string;
  readonly sites: readonly SiteName[];
}

export function findSameAddresses(endpoints: Iterable<SiteEndpoint>): SameAddress[] {
  const users = new Multimap<SiteName>();
  const shared = new Map<string, string>();
  for (const { site, address, network } of endpoints) {
    const key = `${address.toLowerCase()} ${network}`;
    users.add(key, site);
    if (users.count(key) > 1) shared.set(key, address);
  }
  return Array.from(shared, ([key, address]) => ({ address, sites: [...users.get(key)].sort() }))
    .filter(({ address }) => isPrivateAddress(address));
}
