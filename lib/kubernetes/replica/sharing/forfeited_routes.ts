/**
 * One site's write may win a host or the name of a DestinationRule, and so break the loser's
 * VirtualService. The loser would delete its route only after it has seen the write. This tells
 * whether the winner may delete that route first.
 */
import { type LiveObject, ownerNameOf, summarizeDesired } from "../../sink/live/objects.ts";
import type { Write } from "../../sink/plan/plan.ts";
import { claimMarksOf, marksOfSent } from "./copies.ts";
import type { OtherSites } from "./other_sites.ts";

/** Whether the route's owner loses a host or a rule's name to the write, going by its Lease. */
export function forfeitsRoute(
  route: LiveObject,
  write: Omit<Write, "live">,
  sites: OtherSites,
): boolean {
  const { kind, name, resource } = write;
  const marks = sites.siteFacts(ownerNameOf(route)!)?.offers?.marks;
  if (marks === undefined) return false;
  const claims = claimMarksOf({ kind, name, hosts: summarizeDesired(resource).hosts });
  return claims.some((mark) => marks.has(mark)) &&
    !marksOfSent(resource).some((mark) => marks.has(mark));
}
