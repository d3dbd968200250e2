/** Finds the clusters that a client should have but lacks. Routes must not refer to them. */
import { has, type IsIdle, type XdsParts, type XdsSubscriptions } from "./xds_parts.ts";

/** Clusters for which a wildcard client lacks the cluster itself or its endpoints. */
export interface MissingClusters {
  /** Not sent yet, or sent and not yet answered. */
  readonly unacked: readonly string[];
  /** Rejected by the client. They are not retried until they change. */
  readonly rejected: readonly string[];
}

export const NOTHING_MISSING: MissingClusters = { unacked: [], rejected: [] };

/** Returns the clusters in `parts` that a wildcard client lacks, or whose endpoints it lacks. */
export function missingClusters(
  subscriptions: XdsSubscriptions,
  isIdle: IsIdle,
  parts: XdsParts,
): MissingClusters {
  if (hasAllClusters(subscriptions, parts)) return NOTHING_MISSING;
  const clusters = subscriptions.get("Cluster");
  const endpoints = subscriptions.get("ClusterLoadAssignment");
  const unacked: string[] = [];
  const rejected: string[] = [];
  for (const { name } of parts.Cluster) {
    const hasCluster = clusters?.has(name) ?? false;
    const usesEds = has(parts.ClusterLoadAssignment, name);
    if (hasCluster && (!usesEds || endpoints?.has(name))) continue;
    (isStalled(subscriptions, isIdle, name, hasCluster) ? rejected : unacked).push(name);
  }
  return { unacked, rejected };
}

/**
 * Whether the client subscribes to the cluster, but no push that could deliver it is queued or in
 * flight. If the client already has the cluster, checks its endpoints instead.
 */
export function isStalled(
  subscriptions: XdsSubscriptions,
  isIdle: IsIdle,
  name: string,
  hasCluster: boolean,
): boolean {
  const subscription = subscriptions.get(hasCluster ? "ClusterLoadAssignment" : "Cluster");
  return subscription !== undefined && subscription.subscribed.has(name) && isIdle(subscription);
}

/**
 * Whether a wildcard client has all these clusters and their endpoints. This fast path compares
 * collection versions only. Always true for other clients.
 */
export function hasAllClusters(subscriptions: XdsSubscriptions, parts: XdsParts): boolean {
  const clusters = subscriptions.get("Cluster");
  if (!clusters?.subscribed.wildcard) return true;
  const { Cluster, ClusterLoadAssignment } = parts;
  if (!clusters.hasAll(Cluster)) return false;
  const endpoints = subscriptions.get("ClusterLoadAssignment");
  return endpoints?.hasAll(ClusterLoadAssignment) ?? ClusterLoadAssignment.size === 0;
}
