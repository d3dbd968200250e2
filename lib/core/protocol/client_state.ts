/** Predicates on whether a change affects an xDS client, and on what the client has accepted. */
import { hasAllClusters } from "./missing_clusters.ts";
import type { Subscription } from "./subscription.ts";
import { nameChange } from "./union.ts";
import type { XdsParts, XdsSubscriptions } from "./xds_parts.ts";

/** Whether the change adds or removes clusters relevant to the client, or it lacks earlier ones. */
export function affectsClusters(
  subscriptions: XdsSubscriptions,
  before: XdsParts,
  after: XdsParts,
): boolean {
  const clusters = subscriptions.get("Cluster");
  const endpoints = subscriptions.get("ClusterLoadAssignment");
  const clusterChange = nameChange(before.Cluster, after.Cluster);
  const endpointChange = nameChange(before.ClusterLoadAssignment, after.ClusterLoadAssignment);
  if (clusters?.subscribed.wildcard) {
    return !hasAllClusters(subscriptions, before) ||
      [clusterChange, endpointChange].some(({ added, removed }) =>
        added.length + removed.length > 0
      );
  }
  // A client that subscribes by name is affected only if one of its names is removed. It requests
  // new clusters when a route refers to them.
  const [subscription, { removed }] = clusters === undefined
    ? [endpoints, endpointChange]
    : [clusters, clusterChange];
  return subscription !== undefined && removed.some((name) => subscription.subscribed.has(name));
}

/**
 * Whether the change adds routes that the client learns of through its listeners. Until it has
 * them, the old listeners serve the old routes.
 */
export function addsRoutes(
  subscriptions: XdsSubscriptions,
  before: XdsParts,
  after: XdsParts,
): boolean {
  return subscriptions.get("Listener")?.subscribed.wildcard === true &&
    nameChange(before.RouteConfiguration, after.RouteConfiguration).added.length > 0;
}

/**
 * Whether the client subscribes to routes or listeners. If so it may have some, possibly from an
 * earlier stream.
 */
export function hasRoutes(subscriptions: XdsSubscriptions): boolean {
  return routingSubscriptions(subscriptions).some(({ subscribed }) => !subscribed.empty);
}

/** Whether the client has accepted exactly these routes and listeners and will not request more. */
export function isRouted(subscriptions: XdsSubscriptions, parts: XdsParts): boolean {
  if (!routingSubscriptions(subscriptions).every((subscription) => isInSync(subscription, parts))) {
    return false;
  }
  if (subscriptions.get("Listener")?.subscribed.wildcard !== true) return true;
  const routes = subscriptions.get("RouteConfiguration");
  if (routes?.hasAll(parts.RouteConfiguration)) return true;
  return [...parts.RouteConfiguration].every(({ name }) => routes?.subscribed.has(name) ?? false);
}

/**
 * Like {@link isRouted}, but false until the client requests routes or listeners on this stream.
 */
export function isSettled(subscriptions: XdsSubscriptions, parts: XdsParts): boolean {
  return routingSubscriptions(subscriptions).length > 0 && isRouted(subscriptions, parts);
}

/** Whether the client has accepted exactly the resources in `parts` that it subscribes to. */
export function isInSync(subscription: Subscription, parts: XdsParts): boolean {
  return subscription.isInSync(parts[subscription.served.xds!]);
}

/** Returns the stream's LDS and RDS subscriptions. */
export function routingSubscriptions(subscriptions: XdsSubscriptions): Subscription[] {
  const types = ["Listener", "RouteConfiguration"] as const;
  return types.map((type) => subscriptions.get(type)).filter((subscription) =>
    subscription !== undefined
  );
}
