/** Decides when an ADS client gets the stand-ins that are not safe to send at once. */
import type { Snapshot } from "../snapshot/snapshot.ts";
import { isInSync, isRouted } from "./client_state.ts";
import type { Subscription } from "./subscription.ts";
import { type IsIdle, partsOf, type XdsSubscriptions } from "./xds_parts.ts";

/** Returns a subscription that now has stand-ins due, if any. Call outside transitions only. */
export function releaseStandIns(
  subscriptions: XdsSubscriptions,
  isIdle: IsIdle,
  snapshot: Snapshot,
): Subscription | undefined {
  const waiting = (one: Subscription | undefined) =>
    one?.absent.any && isIdle(one) ? one : undefined;
  const routes = waiting(subscriptions.get("RouteConfiguration"));
  const endpoints = waiting(subscriptions.get("ClusterLoadAssignment"));
  const parts = (routes ?? endpoints) && partsOf(snapshot);
  if (parts === undefined) return undefined;
  const listeners = subscriptions.get("Listener");
  // Empty routes would let an outdated listener finish warming and take over.
  const hasListeners = listeners === undefined || isInSync(listeners, parts);
  if (hasListeners && routes?.absent.releaseLacking()) return routes;
  // An Envoy that reconnects while a cluster is warming requests everything except clusters. Once
  // it has the current routes, emptying the deleted clusters is harmless and ends the warming.
  const withholdsClusters = listeners?.subscribed.wildcard && !subscriptions.has("Cluster");
  const isSafe = withholdsClusters && isRouted(subscriptions, parts);
  return isSafe && endpoints?.absent.releaseInherited(parts.Cluster) ? endpoints : undefined;
}
