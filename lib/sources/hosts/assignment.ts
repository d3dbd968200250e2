/**
 * Several sites want the same hosts or names. This file ranks the sites' ServiceEntries (their
 * offers), chooses the owner and the members of each host, and repeats both steps until the result
 * is stable.
 */
import { assignMembers, type Memberships } from "./membership.ts";
import type { HostPolicy, HostState, Offer } from "./offer.ts";
import { chooseOwners } from "./ownership.ts";
import { type Candidate, rankOffers } from "./ranking.ts";
import { stateOf } from "./verdict.ts";

/**
 * Bounds the rounds, each of which has a valid result. Sites that want each other's names can
 * displace each other in turn, and an even number then ends with the same owners in every decision.
 */
const MAX_ROUNDS = 4;

/**
 * Returns the owners with their members, and the conflicts. An offer that loses its host holds its
 * name until the round ends, so the offers that wanted that name get another round.
 */
export function assignHosts<O extends Offer>(
  current: readonly HostState[],
  candidates: readonly Candidate<O>[],
  policy: HostPolicy<O>,
  round: number = 1,
): Memberships<O> {
  const ranked = rankOffers(current, candidates, policy);
  const ownership = chooseOwners(ranked, policy);
  const result = assignMembers(current, ownership, policy);
  if (result.conflicts.size === 0 || round === MAX_ROUNDS) return result;
  const next = result.memberships.map(stateOf);
  return areEqual(current, next) ? result : assignHosts(next, candidates, policy, round + 1);
}

function areEqual(current: readonly HostState[], next: readonly HostState[]): boolean {
  if (current.length !== next.length) return false;
  const byEntry = new Map(current.map((state) => [state.entry, state]));
  return next.every(({ owner, entry, definition, members }) => {
    const before = byEntry.get(entry);
    return before?.owner === owner && before.definition.id === definition.id &&
      before.members.symmetricDifference(members).size === 0;
  });
}
