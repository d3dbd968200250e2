/** A transition's inputs: a snapshot's xDS collections and a stream's subscriptions to them. */
import { XDS_TYPES, type XdsTypeName } from "../../base/model/xds_type.ts";
import type { Collection } from "../snapshot/collection.ts";
import type { Snapshot } from "../snapshot/snapshot.ts";
import type { Subscription } from "./subscription.ts";

/** The subscriptions of a stream that take part in transitions, by xDS type. */
export type XdsSubscriptions = ReadonlyMap<XdsTypeName, Subscription>;

/** Tests whether a subscription has nothing queued and no push awaiting an ACK. */
export type IsIdle = (subscription: Subscription) => boolean;

/** The CDS, EDS, LDS and RDS collections of a snapshot. */
export type XdsParts = Readonly<Record<XdsTypeName, Collection>>;

/** Returns a snapshot's xDS collections, or undefined if it is not a view that has all four. */
export function partsOf({ collections }: Snapshot): XdsParts | undefined {
  const Cluster = collections.get("Cluster");
  const ClusterLoadAssignment = collections.get("ClusterLoadAssignment");
  const Listener = collections.get("Listener");
  const RouteConfiguration = collections.get("RouteConfiguration");
  if (Cluster === undefined || ClusterLoadAssignment === undefined) return undefined;
  if (Listener === undefined || RouteConfiguration === undefined) return undefined;
  return { Cluster, ClusterLoadAssignment, Listener, RouteConfiguration };
}

/** Whether two snapshots share the same xDS collection objects. */
export function sameXds({ collections: a }: Snapshot, { collections: b }: Snapshot): boolean {
  return XDS_TYPES.every(({ name }) => a.get(name) === b.get(name));
}

/** Whether all four collections are the same objects. */
export function sameParts(a: XdsParts, b: XdsParts): boolean {
  return a.Cluster === b.Cluster && a.ClusterLoadAssignment === b.ClusterLoadAssignment &&
    a.Listener === b.Listener && a.RouteConfiguration === b.RouteConfiguration;
}

/** Whether the collection contains a resource with this name. */
export function has(collection: Collection, name: string): boolean {
  return collection.get(name) !== undefined;
}
