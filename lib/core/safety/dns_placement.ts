/**
 * istiod groups the endpoints of a DNS cluster by their placement: locality, network, and labels
 * that set those or hide an endpoint from some proxies. With `failoverPriority`, which any
 * DestinationRule or the mesh's configuration can set, istiod crashes unless the first group has
 * all endpoints. This file detects such placements, so that Pinnace can leave them out.
 *
 * Istio 1.30 and 1.31 need the workaround. The fault came with 1.30.0, and 1.32.0 has the fix:
 * https://github.com/istio/istio/issues/61857. The workaround can go once no supported release has
 * it. See `dnsWrappedLocalityLbEndpoints` in
 * https://github.com/istio/istio/blob/master/pilot/pkg/networking/core/cluster.go
 */

/** These fields are alike in a decoded message and in Istio's JSON. */
export interface DnsEndpoint {
  readonly address?: string;
  readonly locality?: string;
  readonly network?: string;
  readonly labels?: Readonly<Record<string, string>>;
}

const LOCALITY_LABELS: readonly string[] = ["istio-locality", "topology.istio.io/locality"];
const HIDING_LABELS: readonly string[] = ["topology.istio.io/network", "istio.io/draining"];
export const PLACEMENT_LABELS: readonly string[] = [...LOCALITY_LABELS, ...HIDING_LABELS];

export function isPlaced(endpoint: DnsEndpoint): boolean {
  return placementOf(endpoint).length > 0;
}

/** Whether istiod may give some proxy less than all of these endpoints in one group. */
export function isSplit(endpoints: readonly DnsEndpoint[]): boolean {
  const mayBeHidden = ({ network, labels }: DnsEndpoint): boolean =>
    Boolean(network) || HIDING_LABELS.some((key) => labels?.[key]);
  const groups = new Set(endpoints.map((one) => JSON.stringify(placementOf(one))));
  return groups.size > 1 || endpoints.some(mayBeHidden);
}

/** Lists the parts of a placement that are set. */
export function placementOf(
  { locality, network, labels }: DnsEndpoint,
): (readonly [name: string, value: string])[] {
  const parts = [
    ["locality", locality],
    ["network", network],
    ...PLACEMENT_LABELS.map((key) => [`label ${key}`, labels?.[key]]),
  ];
  return parts.filter((part): part is [string, string] => Boolean(part[1]));
}
