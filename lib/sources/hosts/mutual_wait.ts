/**
 * Site A moves its ServiceEntry to a host that site B owns, while B waits for a name that A's old
 * version still has. Each would block the other for ever. This file detects that deadlock, which is
 * resolved by removing A's old version.
 */
import type { SiteName } from "./offer.ts";

/** An edit of an entry that its site owns. */
export interface Move {
  readonly site: SiteName;
  /** The hosts of the kept version: the old entry, which stays served while the edit is blocked. */
  readonly from: readonly string[];
  readonly to: readonly string[];
  /** Returns the sites with endpoints in the kept version. */
  servingSites(): Iterable<SiteName>;
  /** Whether such a site is connected, and has made the same edit. */
  isFollowedBy(site: SiteName): boolean;
  /** Returns the sites that own a host. Undefined stands for an entry that is not Pinnace's. */
  ownersOf(host: string): Iterable<SiteName | undefined>;
  /**
   * Whether a site is connected, has sent an entry that the edited one equals or can join, and waits
   * for the name of the kept version or of one of its rules.
   */
  isAwaitedBy(site: SiteName): boolean;
}

/** Whether the kept version must go, together with its rules. */
export function mustYield(move: Move): boolean {
  if (move.from.some((host) => move.to.includes(host))) return false;
  const [rival, ...others] = new Set(move.to.flatMap((host) => [...move.ownersOf(host)]));
  if (rival === undefined || rival === move.site || others.length > 0) return false;
  const members = [...move.servingSites()].filter((site) => site !== move.site);
  return move.isAwaitedBy(rival) && members.every((site) => move.isFollowedBy(site));
}
