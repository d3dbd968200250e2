/** Finds the objects that other sites still need when their owner is removed. */
import type { Inventory, Owner } from "./inventory.ts";
import type { LiveObject } from "../../sinks/kubernetes/objects.ts";
import { sharedIdOf } from "../../receiver/replica/sharing/definition.ts";
import { ObjectIndex } from "../../sinks/kubernetes/object_index.ts";
import { departureFrom } from "../../receiver/replica/sharing/members.ts";
import { SERVICE_DOMAIN } from "../../snapshot/grants/hosts.ts";

/**
 * Returns the new owner of each, in the order in which they must pass. `removesAll` means that only
 * connected sites remain.
 */
export function findSuccessors(
  owner: Owner,
  { owners }: Inventory,
  removesAll: boolean,
): Map<LiveObject, string> {
  const successors = new Map<LiveObject, string>();
  const entries = owner.objects.filter(sharedIdOf);
  if (entries.length === 0) return successors;
  const remaining = owners.filter(({ leases }) =>
    !removesAll || leases.some(({ holder }) => holder)
  );
  const index = new ObjectIndex();
  for (const live of [owner, ...remaining].flatMap(({ objects }) => objects)) index.written(live);
  for (const entry of entries) {
    const departure = departureFrom(index, entry, SERVICE_DOMAIN);
    for (const live of departure?.handedOver ?? []) successors.set(live, departure!.successor!);
  }
  return successors;
}
