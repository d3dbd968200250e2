/**
 * A blocked edit may also relabel endpoints, while the served subsets still select by the old
 * labels. This file puts the served labels back on the newest endpoints of a blocked service.
 */
import { UNHEALTHY_LABEL } from "../../../base/model/shared_hosts.ts";
import { labelPair, labelPairsOf } from "../references.ts";
import type { Labelled } from "./needs.ts";

/**
 * Returns the newest endpoints with the labels that they have in `delivered`. An endpoint takes a
 * new label value only if that value would otherwise lose its last endpoint, and the old value
 * keeps an endpoint.
 */
export function withDeliveredLabels<Endpoint extends Labelled>(
  newest: readonly Endpoint[],
  delivered: readonly Endpoint[],
  placeOf: (endpoint: Endpoint) => string,
): Endpoint[] {
  const byPlace = new Map(delivered.map((one) => [placeOf(one), one]));
  const restored = newest.map((one) => withLabelsOf(byPlace.get(placeOf(one)), one));
  const lost = pairsIn(delivered).difference(pairsIn(restored));
  if (lost.size === 0) return restored;
  const agreed = new Set(restored.flatMap((one, at) => commonPairs(one, newest[at]!)));
  return restored.map((endpoint, at) => {
    const passing = Object.entries(newest[at]!.labels ?? {}).filter(([key, value]) =>
      lost.has(labelPair([key, value])) && agreed.has(labelPair([key, endpoint.labels![key]!]))
    );
    if (passing.length === 0) return endpoint;
    return { ...endpoint, labels: { ...endpoint.labels, ...Object.fromEntries(passing) } };
  });
}

function withLabelsOf<Endpoint extends Labelled>(
  delivered: Endpoint | undefined,
  newest: Endpoint,
): Endpoint {
  if (delivered?.labels === undefined) return newest;
  const { [UNHEALTHY_LABEL]: _, ...configured } = delivered.labels;
  return { ...newest, labels: { ...newest.labels, ...configured } };
}

function pairsIn(endpoints: readonly Labelled[]): Set<string> {
  return new Set(endpoints.flatMap(labelPairsOf));
}

function commonPairs({ labels = {} }: Labelled, other: Labelled): string[] {
  return Object.entries(labels).filter(([key, value]) => other.labels?.[key] === value).map(
    labelPair,
  );
}
