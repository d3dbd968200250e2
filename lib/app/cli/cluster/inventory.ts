/** Collects what Pinnace has written to a cluster, by owner. */
import type { LiveObject } from "../../../kubernetes/sink/live/objects.ts";
import type { Connection } from "./connection.ts";
import { describeLeaseGap, findLeases, type OwnerLease } from "./leases.ts";
import { describeGaps, requireListed, type Search, search, writtenFor } from "./search.ts";

export interface Owner {
  readonly name: string;
  readonly objects: readonly LiveObject[];
  /** More than one only if receivers with different `leaseNamespace` have had the source. */
  readonly leases: readonly OwnerLease[];
}

export interface Inventory {
  /** Sorted by name. */
  readonly owners: readonly Owner[];
  /** The Leases that record the contacts of sites' members. */
  readonly members: readonly OwnerLease[];
  readonly search: Search;
  /** Messages that name the kinds, namespaces and Leases that could not be searched. */
  readonly warnings: readonly string[];
}

/** `wanted` is an owner whose Lease is looked up even if it has no objects. */
export async function takeInventory(connection: Connection, wanted?: string): Promise<Inventory> {
  // A Lease names the namespaces to search, and an object names the Lease to look up.
  const first = await findLeases(connection, wanted === undefined ? [] : [wanted]);
  const written = first.leases.flatMap(({ writtenTo }) => writtenTo);
  const found = await search(connection, [...written, ...connection.target.recorded ?? []]);
  requireListed(found);
  const objects = Map.groupBy(found.objects, writtenFor);
  const writers = [...objects.keys()].filter((name) => name !== undefined);
  const leaseSearch = wanted === undefined && first.searched !== undefined
    ? await findLeases(connection, writers)
    : first;
  const { own = [], members = [] } = Object.groupBy(
    leaseSearch.leases,
    ({ member }) => member === undefined ? "own" : "members",
  );
  const leases = Map.groupBy(own, ({ owner }) => owner);
  const owners = [...new Set([...writers, ...leases.keys()])].sort().map((name) => (
    { name, objects: objects.get(name) ?? [], leases: leases.get(name) ?? [] }
  ));
  const warnings = [...describeGaps(found), ...describeLeaseGap(leaseSearch)];
  return { owners, members, search: found, warnings };
}
