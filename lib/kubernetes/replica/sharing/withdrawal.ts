/**
 * The endpoints of a disconnected or unhealthy site are withdrawn from a shared host, by changing
 * the label that selects them. This finds the WorkloadEntries of one host to withdraw or restore.
 */
import { decideHost } from "../../../sources/hosts/decide_host.ts";
import type { Offer, SiteName } from "../../../sources/hosts/offer.ts";
import { findSameAddresses, type SameAddress } from "../../../sources/hosts/same_addresses.ts";
import type { WithdrawalReason } from "../../../sources/hosts/verdict.ts";
import { isWithdrawn } from "../../sink/live/index_keys.ts";
import type { ObjectIndex } from "../../sink/live/object_index.ts";
import type { LiveObject } from "../../sink/live/objects.ts";
import { isSuspended } from "./definition.ts";
import { workloadsOf } from "./members.ts";
import { type EntryOffers, groupBySite, readSites, REPLICA_POLICY } from "./offers.ts";

/** An entry that has members, or withdrawn or suspended endpoints. */
export interface SharedEntry {
  readonly live: LiveObject;
  readonly offers: EntryOffers;
  /** Has only the endpoints whose tunnel, if any, is up. */
  readonly bySite: ReadonlyMap<SiteName, readonly LiveObject[]>;
  /** The sites that the cluster leaves out now. */
  readonly withdrawn: ReadonlyMap<SiteName, WithdrawalReason>;
  readonly sameAddresses: readonly SameAddress[];
}

export interface WithdrawalInput {
  readonly absent: ReadonlySet<SiteName>;
  /** Whether a site's endpoints may stay withdrawn, although this replica would not withdraw them. */
  readonly mayStayWithdrawn: (site: SiteName, why: WithdrawalReason) => boolean;
}

/** Reads an entry's sites. Returns undefined if there is nothing to withdraw or restore. */
export function readSharedEntry(objects: ObjectIndex, live: LiveObject): SharedEntry | undefined {
  const all = workloadsOf(objects, live).toArray();
  const needsCare = (one: LiveObject): boolean =>
    one.owner !== live.owner || isWithdrawn(one) || isSuspended(live);
  if (!all.some(needsCare)) return undefined;
  const bySite = groupBySite(all.filter(({ tunnel }) => !tunnel || tunnel.address));
  const withdrawn = new Map<SiteName, WithdrawalReason>();
  for (const [site, workloads] of bySite) {
    if (!workloads.some(isWithdrawn)) continue;
    withdrawn.set(site, workloads.every(({ isUnhealthy }) => isUnhealthy) ? "failing" : "absent");
  }
  const endpoints = bySite.entries().flatMap(([site, workloads]) =>
    workloads.map(({ spec }) => {
      const { address = "", network = "" } = JSON.parse(spec);
      return { site, address: String(address), network: String(network) };
    })
  );
  const offers = readSites(objects, live, () => undefined);
  return { live, offers, bySite, withdrawn, sameAddresses: findSameAddresses(endpoints) };
}

/** Returns the WorkloadEntries that are withdrawn and should not be, or the reverse. */
export function planWithdrawal(entry: SharedEntry, input: WithdrawalInput): LiveObject[] {
  const { offers: { state, owner, others }, bySite } = entry;
  const { absent, mayStayWithdrawn } = input;
  const offers = [owner, ...others].map((offer): Offer => {
    const { site } = offer;
    const why = entry.withdrawn.get(site);
    const isAway = absent.has(site) || (why !== undefined && mayStayWithdrawn(site, why));
    return { ...offer, presence: isAway ? "absent" : "connected" };
  });
  const { withdrawn } = decideHost([state], offers, REPLICA_POLICY).entries[0]!;
  return [...bySite].flatMap(([site, workloads]) => {
    if (!withdrawn.has(site)) return workloads.filter(isWithdrawn);
    const isDue = absent.has(site) || withdrawn.get(site) === "failing";
    return isDue ? workloads.filter((one) => !isWithdrawn(one)) : [];
  });
}
