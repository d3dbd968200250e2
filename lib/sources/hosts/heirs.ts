/**
 * A shared host may have one ServiceEntry for each port, and its owner may remove only one of those
 * entries. So that the port stays served, this file finds the heirs: the members that still send
 * all the entries, and can become the owner.
 */
import { replacementsOf } from "./agreement.ts";
import { portNumbersOf } from "./definition.ts";
import { accepts, type HostPolicy, hostsOf, type HostState, type Offer } from "./offer.ts";

/**
 * Returns the offers that may take a host from an owner who has abandoned one of its entries. Their
 * sites serve all entries of the host, so nothing is lost when one of them becomes the owner.
 */
export function findHeirs<O extends Offer>(
  current: readonly HostState[],
  offers: readonly O[],
  { isIsolated }: Pick<HostPolicy, "isIsolated">,
): Set<O> {
  const heirs = new Set<O>();
  if (current.length < 2) return heirs;
  const shared = current.filter(({ owner, members }) =>
    members.size > 0 && [owner, ...members].some(isIsolated)
  );
  if (shared.length === 0) return heirs;
  const bySite = Map.groupBy(offers, ({ site }) => site);
  const byOwner = Map.groupBy(current, ({ owner }) => owner);
  for (const state of shared) {
    const owned = byOwner.get(state.owner)!;
    const own = bySite.get(state.owner) ?? [];
    if (own.some((offer) => accepts(offer, state.definition))) continue;
    if (!isAbandoned(state, own, owned)) continue;
    const entries = owned.filter(({ definition }) => sharesHost(state, definition.hosts));
    const { hosts } = state.definition;
    const isAlike = entries.every(({ definition }) => definition.hosts.join() === hosts.join());
    if (entries.length < 2 || !isAlike) continue;
    for (const site of state.members) {
      const continuing = entries.map(({ definition }) =>
        bySite.get(site)?.find((offer) => accepts(offer, definition))
      );
      // One offer with both definitions is a change in progress, and no pair of entries.
      if (continuing.includes(undefined) || new Set(continuing).size < entries.length) continue;
      for (const offer of continuing) heirs.add(offer!);
    }
  }
  return heirs;
}

/**
 * Whether an owner has removed an entry, and has no other with its ports for those hosts. `own` are
 * the owner's offers.
 */
function isAbandoned(
  state: HostState,
  own: readonly Offer[],
  current: readonly HostState[],
): boolean {
  if (replacementsOf(state, own, current).length > 0) return false;
  const siblings = own.filter((offer) => sharesHost(state, hostsOf(offer)));
  const kept = new Set(siblings.flatMap(({ wanted }) => wanted.flatMap(portNumbersOf)));
  return !portNumbersOf(state.definition).some((port) => kept.has(port));
}

function sharesHost({ definition }: HostState, hosts: readonly string[]): boolean {
  return hosts.some((host) => definition.hosts.includes(host));
}
