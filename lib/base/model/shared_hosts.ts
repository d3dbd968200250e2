/** The labels, kinds and weights of hosts that several sites serve. `sources/hosts/` has their rules. */

/** The mean weight of each site's endpoints. */
export const MEAN_WEIGHT = 1000;

/** The label of an endpoint that an edge serves only because its service has no healthy one. */
export const UNHEALTHY_LABEL = "pinnace-unhealthy";

/** The kinds in which the owner of an entry decides for its hosts. */
export const RULE_KINDS: readonly string[] = ["DestinationRule", "VirtualService"];

export interface SitePresence {
  readonly name: string;
  /** In milliseconds. Undefined while the site is connected. */
  readonly disconnectedAt: number | undefined;
}

/**
 * Scales the weights of one site's endpoints to a fixed mean. They then divide that site's share,
 * which depends only on its number of endpoints. Istio reads a weight of 0 as 1.
 */
export function scaleWeights(weights: readonly number[]): number[] {
  const effective = weights.map((weight) => weight || 1);
  const total = effective.reduce((sum, weight) => sum + weight, 0);
  const factor = MEAN_WEIGHT * weights.length / total;
  return effective.map((weight) => Math.max(1, Math.round(weight * factor)));
}

/** Records the source of each endpoint of a shared host. */
export const SOURCE_LABEL = "pinnace-source";
