/** Finds the loopback endpoints of a single receiver's sources that lead clients to the wrong machine. */
import { keyOf, type ObjectName } from "../../base/model/blocks.ts";
import { leadsToCaller } from "../../base/model/loopback_endpoint.ts";
import type { LoopbackObject, LoopbackObjects } from "../../core/snapshot/loopback_objects.ts";
import { type Snapshot, sourceOf } from "../../core/snapshot/snapshot.ts";

export interface ReceivedObject extends LoopbackObject {
  readonly source: string;
  /** Whether the object also leaves this machine, and so has a finding already. */
  readonly isLeaving: boolean;
}

/** Returns the IP address of each source's last stream. */
export type SourceAddresses = () => ReadonlyMap<string, string | undefined>;

/** Returns the objects that come from another machine, or that are among those `leaving` this one. */
export function receivedObjects(
  { collections, origins, settings }: Snapshot,
  tracker: LoopbackObjects,
  sourceAddresses: SourceAddresses,
  leaving: readonly ObjectName[],
): ReceivedObject[] {
  const objects = settings.receive === undefined ? [] : tracker.in(collections);
  if (objects.length === 0) return [];
  const addresses = sourceAddresses();
  const leavingKeys = new Set(leaving.map(keyOf));
  return objects.flatMap((object) => {
    const source = sourceOf(origins, object.kind, object.name);
    if (source === undefined) return [];
    const from = addresses.get(source);
    // The address of a tunnel's ports is the receiver's own.
    const hasArrived = from !== undefined && !leadsToCaller(from) &&
      object.address !== settings.receive?.tunnel?.address;
    const isLeaving = leavingKeys.has(keyOf(object));
    return hasArrived || isLeaving ? [{ ...object, source, isLeaving }] : [];
  });
}
