/**
 * A site may replace all endpoints of a service, and the new endpoints may get no tunnel port, for
 * example because the port range is used up. The service would then have no endpoint. This file
 * finds the earlier version of the object, which stays served until a new endpoint has its ports.
 */
import { keyOf } from "../../../../base/model/blocks.ts";
import { WORKLOAD_ENTRY } from "../../../../core/snapshot/instances.ts";
import { type SelectedLabels, servicesOfWorkload } from "../../../../sites/tunnel/roles.ts";
import type { TunnelledObject } from "./stand_ins.ts";

/** Maps each object without a port to the one that is served in its place. */
export type KeptObjects = ReadonlyMap<TunnelledObject, TunnelledObject>;

export interface SiteObjects {
  readonly objects: readonly TunnelledObject[];
  readonly kept: KeptObjects;
}

/** `isReachable` says whether any endpoint of an object has its ports. */
export function keptFor(
  objects: readonly TunnelledObject[],
  before: SiteObjects,
  isReachable: (object: TunnelledObject) => boolean,
  selected: SelectedLabels,
): KeptObjects {
  const kept = new Map<TunnelledObject, TunnelledObject>();
  const unreachable = objects.filter((one) => one.uses.length > 0 && !isReachable(one));
  if (unreachable.length === 0) return kept;

  const earlier = [...before.kept.values(), ...before.objects].filter(isReachable);
  const byKey = new Map(earlier.map((one) => [keyOfObject(one), one]));
  // A deployment may replace a WorkloadEntry by one with another name.
  const present = new Set(objects.map(keyOfObject));
  const removed = earlier
    .filter((one) => one.kind === WORKLOAD_ENTRY && !present.has(keyOfObject(one)));
  const servicesOf = ({ uses }: TunnelledObject): string => servicesOfWorkload(uses[0]!, selected);
  const removedByServices = Map.groupBy(removed, servicesOf);

  for (const object of unreachable) {
    let old = byKey.get(keyOfObject(object));
    if (object.kind === WORKLOAD_ENTRY) old ??= removedByServices.get(servicesOf(object))?.pop();
    if (old !== undefined && keepsHosts(old, object)) kept.set(object, old);
  }
  return kept;
}

export function keyOfObject({ kind, resource }: TunnelledObject): string {
  return keyOf({ kind, name: resource.name });
}

/** A host that the site has given up may belong to another by now. */
function keepsHosts(old: TunnelledObject, newest: TunnelledObject): boolean {
  const hostsOf = ({ uses }: TunnelledObject): readonly string[] => uses[0]?.hosts ?? [];
  return hostsOf(old).every((host) => hostsOf(newest).includes(host));
}
