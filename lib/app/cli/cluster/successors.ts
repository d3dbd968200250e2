/** Finds the objects that other sites still need when their owner is removed. */
import type { Inventory, Owner } from "./inventory.ts";
import type { LiveObject } from "../../../kubernetes/sink/live/objects.ts";
import { ObjectIndex } from "../../../kubernetes/sink/live/object_index.ts";
import {
  departureFrom,
  unfinishedHandovers,
} from "../../../kubernetes/replica/sharing/handover.ts";
import { findCopyHeirs } from "../../../kubernetes/replica/sharing/copy_heirs.ts";
import type { SiteFacts } from "../../../kubernetes/replica/sharing/offers.ts";
import type { Departure } from "../../../kubernetes/sink/plan/departure.ts";
import { SERVICE_DOMAIN } from "../../../sources/grants/hosts.ts";

/**
 * Returns the departure of each, in the order in which they must pass. `removesAll` means that only
 * connected sites remain.
 */
export function findSuccessors(
  owner: Owner,
  { owners }: Inventory,
  removesAll: boolean,
): Map<LiveObject, Departure> {
  const remaining = owners.filter(({ leases }) =>
    !removesAll || leases.some(({ holder }) => holder)
  );
  const objects = new ObjectIndex();
  for (const live of [owner, ...remaining].flatMap((one) => one.objects)) objects.written(live);
  const records = new Map(remaining.map((one) => [one.name, recordOf(one)]));
  const input = {
    objects,
    clusterDomain: SERVICE_DOMAIN,
    siteFacts: (site: string) => records.get(site),
  };
  // The rules that the owner has yet to inherit pass with its entry.
  const unfinished = [...unfinishedHandovers(owner.objects, input)];
  const departures = new Map(unfinished.filter(([, { successor }]) => successor !== owner.name));
  for (const entry of owner.objects) {
    const departure = departureFrom(entry, input);
    for (const live of departure?.handedOver ?? []) departures.set(live, departure!);
  }
  const sites = {
    siteFacts: input.siteFacts,
    sitesOffering: (mark: string) =>
      records.keys().filter((site) => records.get(site)?.offers?.marks.has(mark)),
  };
  const rest = owner.objects.filter((live) => !departures.has(live) && !live.isTerminating);
  return new Map([...departures, ...findCopyHeirs(rest, { objects, sites, keptHosts: new Set() })]);
}

function recordOf({ leases: [lease] }: Owner): SiteFacts | undefined {
  if (lease === undefined) return undefined;
  const { holder, createdAt: firstSeen, offers } = lease;
  return { isConnected: holder !== undefined, firstSeen, offers };
}
