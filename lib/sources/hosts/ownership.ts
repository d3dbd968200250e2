/**
 * Only one site can own a host, or the name of a ServiceEntry. This file gives each host and name
 * to the best-ranked site that wants it. An offer is one site's entry, and the offers of one site
 * never conflict over a host.
 */
import { type HostPolicy, hostsOf, type Offer } from "./offer.ts";
import type { Ranked } from "./ranking.ts";

export interface Ownership<O extends Offer> {
  /** The offers that are served under their own name, strongest first. */
  readonly owners: readonly Ranked<O>[];
  /** All others, strongest first. */
  readonly others: readonly Ranked<O>[];
  /** The strongest of the owner's offers for each host. */
  readonly byHost: ReadonlyMap<string, Ranked<O>>;
  readonly byName: ReadonlyMap<string, Ranked<O>>;
}

/** `ranked` has the strongest first. */
export function chooseOwners<O extends Offer>(
  ranked: readonly Ranked<O>[],
  { merges, mergesSameName }: Pick<HostPolicy, "merges" | "mergesSameName">,
): Ownership<O> {
  const owners: Ranked<O>[] = [];
  const others: Ranked<O>[] = [];
  const byHost = new Map<string, Ranked<O>>();
  const byName = new Map<string, Ranked<O>>();
  for (const offer of ranked) {
    const hosts = hostsOf(offer);
    const hasName = !byName.has(offer.entry);
    const hasHosts = hosts.every((host) => (byHost.get(host) ?? offer).site === offer.site);
    if (hasName && hasHosts) {
      owners.push(offer);
      byName.set(offer.entry, offer);
      for (const host of hosts.filter((one) => !byHost.has(one))) byHost.set(host, offer);
      continue;
    }
    others.push(offer);
    // Where equal names conflict, a member keeps its name, although that is not served.
    const keepsName = merges && !mergesSameName && offer.role === "member";
    if (hasName && keepsName) byName.set(offer.entry, offer);
  }
  return { owners, others, byHost, byName };
}
