/** Finds the services that a receiver refuses, from its fleet. */
import {
  type Fleet,
  type FleetSite,
  ownerOfSite,
  type SiteProblem,
} from "../../base/model/fleet.ts";
import { entriesOf } from "../../core/rollout/overlay.ts";
import { SERVICE_ENTRY } from "../../core/snapshot/instances.ts";
import { type Snapshot, sourceOf } from "../../core/snapshot/snapshot.ts";
import { refusedServices, withAwaitedCause } from "../../sites/fleet/blocked.ts";

export interface RefusedService {
  readonly name: string;
  readonly site: FleetSite;
  /** Absent for the services beyond those that the fleet explains. */
  readonly problem: SiteProblem | undefined;
  /** Whether an earlier version from the same site is served. */
  readonly isServed: boolean;
}

/**
 * The members of an HA site have one between them. A site that is away or revoked has none, because
 * a receiver keeps nothing that it has refused, and the site's last report may be of any age.
 */
export function refusalsOf(
  fleet: Fleet | undefined,
  snapshot: Snapshot | undefined,
): RefusedService[] {
  const found = new Map<string, RefusedService>();
  for (const site of fleet?.sites ?? []) {
    if (!site.isConnected || site.state === "revoked") continue;
    const owner = ownerOfSite(site);
    for (const [name, own] of refusedServices(site)) {
      const problem = own && withAwaitedCause(own, site.problems);
      const isServed = snapshot !== undefined && entriesOf(snapshot).get(name) !== undefined &&
        sourceOf(snapshot.origins, SERVICE_ENTRY, name) === owner;
      found.set(`${name} ${owner}`, { name, site, problem, isServed });
    }
  }
  return [...found.keys()].sort().map((key) => found.get(key)!);
}
