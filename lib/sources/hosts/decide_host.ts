/**
 * Several sites may send a ServiceEntry for one host. `decideHost` decides whose entry is served,
 * which sites add their endpoints to that entry, and which sites are blocked. Single receivers and
 * replicas both call it, and carry out the decision. It has no clock or memory.
 *
 * An offer is one site's entry, and its definition is the entry's hosts, ports, resolution and
 * location. `README.md` defines the other words.
 */
import { findMinorities } from "./agreement.ts";
import { assignHosts } from "./assignment.ts";
import { type HostPolicy, type HostState, isRemoved, type Offer } from "./offer.ts";
import type { HostDecision, ServedEntry, SiteVerdict } from "./verdict.ts";
import { findWithdrawn } from "./withdrawal.ts";

/**
 * Offers that have a host or a name in common must be decided together. `current` has the entries
 * that are served for their hosts and names, also those whose owner has left.
 */
export function decideHost<O extends Offer>(
  current: readonly HostState[],
  offers: readonly O[],
  policy: HostPolicy<O>,
): HostDecision<O> {
  const verdicts = new Map<O, SiteVerdict<O>>();
  for (const offer of offers.filter(isRemoved)) verdicts.set(offer, { is: "leaving" });

  // 1. An owner's change waits for most sites. Until then, the served definition counts.
  const minorities = findMinorities(current, offers, policy);
  const candidates = offers.filter((offer) => !isRemoved(offer)).map((offer) => {
    const inForce = minorities.get(offer)?.state.definition;
    return { ...offer, offer, wanted: inForce ? [inForce] : offer.wanted };
  });

  // 2. In order of rank, each entry gets its hosts and its name, unless another site has one.
  // The other entries join an owner with their definition, or are blocked.
  const { memberships, conflicts } = assignHosts(current, candidates, policy);
  for (const [offer, cause] of conflicts) verdicts.set(offer, { is: "blocked", cause });

  // 3. Absent and failing sites are withdrawn, as long as others remain.
  const entries = memberships.map(({ owner, definition, members }): ServedEntry<O> => {
    const withdrawn = findWithdrawn([owner, ...members]);
    return { owner, definition, members, withdrawn };
  });
  for (const entry of entries) {
    for (const offer of [entry.owner, ...entry.members]) {
      const why = entry.withdrawn.get(offer.site);
      verdicts.set(offer, why ? { is: "withdrawn", entry, why } : { is: "serving", entry });
    }
  }
  for (const [offer, cause] of minorities) verdicts.set(offer, { is: "blocked", cause });
  return { entries, verdicts };
}
