/**
 * Finds the clusters that a client should have but lacks. Routes must not refer to them.
 *
 * @module
 */
import { has, type IsQuiet, type XdsParts, type XdsSubscriptions } from "./xds_parts.ts";

/** Clusters for which a wildcard client lacks the cluster itself or its endpoints. */
export interface Missing {
  /** Not sent yet, or sent and not yet answered. */
  readonly unheard: readonly string[];
  /** Rejected by the client. They are not retried until they change. */
  readonly refused: readonly string[];
}

export const NOTHING_MISSING: Missing = { unheard: [], refused: [] };

/** Returns the clusters in `parts` that a wildcard client lacks, or whose endpoints it lacks. */
export function missingClusters(
  subscriptions: XdsSubscriptions,
  isQuiet: IsQuiet,
  parts: XdsParts,
): Missing {
  if (isInPlace(subscriptions, parts)) return NOTHING_MISSING;
  const clusters = subscriptions.get("Cluster");
  const endpoints = subscriptions.get("ClusterLoadAssignment");
  const unheard: string[] = [];
  const refused: string[] = [];
  for (const { name } of parts.Cluster) {
    const isThere = clusters?.has(name) ?? false;
    const isAssigned = has(parts.ClusterLoadAssignment, name);
    if (isThere && (!isAssigned || endpoints?.has(name))) continue;
    (isHeldBack(subscriptions, isQuiet, name, isThere) ? refused : unheard).push(name);
  }
  return { unheard, refused };
}

/**
 * Whether the client subscribes to the cluster, but no push that could deliver it is queued or in
 * flight. If the client already has the cluster, checks its endpoints instead.
 */
export function isHeldBack(
  subscriptions: XdsSubscriptions,
  isQuiet: IsQuiet,
  name: string,
  isThere: boolean,
): boolean {
  const one = subscriptions.get(isThere ? "ClusterLoadAssignment" : "Cluster");
  return one !== undefined && one.interest.has(name) && isQuiet(one);
}

/**
 * Whether a wildcard client has all these clusters and their endpoints. This fast path compares
 * collection versions only. Always true for other clients.
 */
export function isInPlace(subscriptions: XdsSubscriptions, parts: XdsParts): boolean {
  const clusters = subscriptions.get("Cluster");
  if (!clusters?.interest.wildcard) return true;
  const { Cluster, ClusterLoadAssignment } = parts;
  if (!clusters.isWhole(Cluster)) return false;
  const endpoints = subscriptions.get("ClusterLoadAssignment");
  return endpoints?.isWhole(ClusterLoadAssignment) ?? ClusterLoadAssignment.size === 0;
}
