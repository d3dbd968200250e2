/** Keeps the owner of a shared entry from dropping the other sites by changing it alone. */
import {
  accepts,
  type HostPolicy,
  hostsOf,
  type HostState,
  isRemoved,
  type Offer,
  type SiteName,
} from "./offer.ts";
import type { Minority } from "./verdict.ts";
import { findWithdrawn } from "./withdrawal.ts";

type Policy = Pick<HostPolicy, "isIsolated" | "withdrawnSitesVote">;

type OffersBySite<O> = ReadonlyMap<SiteName, readonly O[]>;

/** Returns the changes of owners that no more than half of the sites have made. */
export function findMinorities<O extends Offer>(
  current: readonly HostState[],
  offers: readonly O[],
  policy: Policy,
): Map<O, Minority> {
  const minorities = new Map<O, Minority>();
  if (!offers.some(({ canWait }) => canWait)) return minorities;
  const bySite = Map.groupBy(offers, ({ site }) => site);
  for (const state of current) {
    if (![state.owner, ...state.members].some(policy.isIsolated)) continue;
    for (const change of changesOf(state, bySite.get(state.owner) ?? [], current)) {
      const voters = votersOf(state, bySite, policy);
      const agrees = (offer: O): boolean => change.wanted.some((one) => accepts(offer, one));
      const agreeing = voters.filter((site) => bySite.get(site)!.some(agrees)).length;
      if (2 * agreeing > voters.length) continue;
      minorities.set(change, { is: "minority", state, agreeing, sites: voters.length });
    }
  }
  return minorities;
}

/** Returns the owner's offers that would replace an entry with another definition. */
function changesOf<O extends Offer>(
  state: HostState,
  own: readonly O[],
  current: readonly HostState[],
): O[] {
  if (own.some((offer) => accepts(offer, state.definition))) return [];
  const edited = own.filter((offer) => offer.entry === state.entry && !isRemoved(offer));
  const isRenamed = (offer: O): boolean =>
    hostsOf(offer).some((host) => state.definition.hosts.includes(host)) &&
    !current.some(({ owner, entry }) => owner === offer.site && entry === offer.entry);
  const replacements = edited.length > 0 ? edited : own.filter(isRenamed);
  return replacements.filter(({ canWait, isLocal }) => canWait && !isLocal);
}

/** A member without endpoints loses nothing by the change, so it has no vote. */
function votersOf(state: HostState, bySite: OffersBySite<Offer>, policy: Policy): SiteName[] {
  const offersOf = (site: SiteName): readonly Offer[] => bySite.get(site) ?? [];
  const withdrawn = findWithdrawn([state.owner, ...state.members].flatMap(offersOf));
  const members = [...state.members]
    .filter((site) => offersOf(site).some(({ endpoints }) => endpoints !== "none"))
    .filter((site) => policy.withdrawnSitesVote || !withdrawn.has(site));
  return [state.owner, ...members];
}
