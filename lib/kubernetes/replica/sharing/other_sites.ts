/**
 * A replica knows other sites from their Leases: whether each is connected, when it first
 * connected, and what it has or waits for, as short hashes ("marks"). These queries read those
 * facts.
 */
import type { SiteName } from "../../../sources/hosts/offer.ts";
import type { SiteFacts } from "./offers.ts";

/** The Leases of all sources. */
export interface OtherSites {
  siteFacts(site: SiteName): SiteFacts | undefined;
  /** Returns the sites whose Leases list this mark. */
  sitesOffering(mark: string): Iterable<SiteName>;
}

/** Orders sites by when they first connected. One whose Lease is not known yet comes last. */
export function compareSites(a: SiteName, b: SiteName, sites: OtherSites): number {
  const firstSeen = (site: SiteName): number => sites.siteFacts(site)?.firstSeen ?? Infinity;
  return firstSeen(a) - firstSeen(b) || (a < b ? -1 : 1);
}

/** Whether a site is connected, and has listed one of these marks since it connected. */
export function offersNow(facts: SiteFacts | undefined, marks: readonly string[]): boolean {
  const { isConnected, offers } = facts ?? {};
  if (!isConnected || !offers?.isCurrent) return false;
  return marks.some((mark) => offers.marks.has(mark));
}

/** Returns the sites for which {@link offersNow} holds, the earliest first. */
export function waitingSites(marks: readonly string[], sites: OtherSites): SiteName[] {
  return [...new Set(marks.flatMap((mark) => [...sites.sitesOffering(mark)]))]
    .filter((site) => offersNow(sites.siteFacts(site), marks))
    .sort((a, b) => compareSites(a, b, sites));
}
