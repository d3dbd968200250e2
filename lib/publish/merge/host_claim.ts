/** A ServiceEntry's claim to its hosts. */
import { type EntryHosts, hostsOf } from "./entry_hosts.ts";
import { namespaceOf } from "./namespace_limits.ts";
import type { Offer } from "./offer.ts";

/** A ServiceEntry that competes for its hosts. There is one claim per resource name. */
export interface HostClaim extends Offer, EntryHosts {
  readonly namespace: string;
}

export function hostClaimOf(offer: Offer): HostClaim {
  return { ...offer, ...hostsOf(offer.resource), namespace: namespaceOf(offer.resource.name) };
}
