/**
 * Predicates on a client's clusters, routes and listeners: whether a change affects the client, and
 * what it has accepted.
 *
 * @module
 */
import { isInPlace } from "./missing.ts";
import type { Subscription } from "./subscription.ts";
import { nameChange } from "./union.ts";
import type { XdsParts, XdsSubscriptions } from "./xds_parts.ts";

/**
 * Whether the change adds or removes clusters that matter to the client, or the client is still
 * missing earlier ones.
 */
export function touches(
  subscriptions: XdsSubscriptions,
  before: XdsParts,
  after: XdsParts,
): boolean {
  const clusters = subscriptions.get("Cluster");
  const endpoints = subscriptions.get("ClusterLoadAssignment");
  const ofClusters = nameChange(before.Cluster, after.Cluster);
  const ofEndpoints = nameChange(before.ClusterLoadAssignment, after.ClusterLoadAssignment);
  if (clusters?.interest.wildcard) {
    return !isInPlace(subscriptions, before) ||
      [ofClusters, ofEndpoints].some(({ added, removed }) => added.length + removed.length > 0);
  }
  // A client that subscribes by name is affected only if one of its names is removed. It requests
  // new clusters when a route refers to them.
  const [asked, { removed }] = clusters === undefined
    ? [endpoints, ofEndpoints]
    : [clusters, ofClusters];
  return asked !== undefined && removed.some((name) => asked.interest.has(name));
}

/**
 * Whether the client subscribes to routes or listeners. If so it may have some, possibly from an
 * earlier stream.
 */
export function hasRoutes(subscriptions: XdsSubscriptions): boolean {
  return routing(subscriptions).some(({ interest }) => !interest.nothing);
}

/** Whether the client has accepted exactly these routes and listeners and will not request more. */
export function isRouted(subscriptions: XdsSubscriptions, parts: XdsParts): boolean {
  if (!routing(subscriptions).every((one) => isAt(one, parts))) return false;
  if (subscriptions.get("Listener")?.interest.wildcard !== true) return true;
  const routes = subscriptions.get("RouteConfiguration");
  if (routes?.isWhole(parts.RouteConfiguration)) return true;
  return [...parts.RouteConfiguration].every(({ name }) => routes?.interest.has(name) ?? false);
}

/**
 * Like {@link isRouted}, but false until the client requests routes or listeners on this stream.
 */
export function isSettled(subscriptions: XdsSubscriptions, parts: XdsParts): boolean {
  return routing(subscriptions).length > 0 && isRouted(subscriptions, parts);
}

/** Whether the client has accepted exactly the resources in `parts` that it subscribes to. */
export function isAt(one: Subscription, parts: XdsParts): boolean {
  return one.isAt(parts[one.served.xds!]);
}

/** Returns the stream's LDS and RDS subscriptions. */
export function routing(subscriptions: XdsSubscriptions): Subscription[] {
  const types = ["Listener", "RouteConfiguration"] as const;
  return types.map((type) => subscriptions.get(type)).filter((one) => one !== undefined);
}
