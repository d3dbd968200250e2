/** Determines which endpoints of a service receive new requests, and their failover priority. */
import type { Endpoint, Service } from "./service.ts";

/** The fields of a service that determine whether `drain` applies. */
export type DrainInput = Pick<Service, "endpoints" | "minHealthy">;

/**
 * Whether `drain` applies to this service. If every endpoint is draining, or the share of the
 * others is below `minHealthy`, it is ignored and all endpoints stay in service.
 */
export function honoursDrain({ endpoints, minHealthy = 0 }: DrainInput): boolean {
  const active = endpoints.filter(({ drain }) => drain !== true).length;
  return active > 0 && active >= minHealthy * endpoints.length;
}

/**
 * Returns each endpoint's priority, with 0 the highest. Endpoints rank by the first entry of
 * `failover` that contains their locality, comparing whole segments; those that match none rank
 * last. Priorities have no gaps: an entry without endpoints is skipped.
 */
export function prioritiesOf(
  endpoints: readonly Pick<Endpoint, "locality">[],
  failover: readonly string[] = [],
): readonly number[] {
  const ranks = endpoints.map(({ locality }) => {
    const rank = failover.findIndex((one) => isWithin(locality, one));
    return rank < 0 ? failover.length : rank;
  });
  const usedRanks = [...new Set(ranks)].sort((a, b) => a - b);
  return ranks.map((rank) => usedRanks.indexOf(rank));
}

/** Whether a locality (`region/zone/subzone`) equals `outer` or lies within it. */
export function isWithin(locality: string, outer: string): boolean {
  return locality === outer || locality.startsWith(`${outer}/`);
}

/** Whether an endpoint or workload has all the labels of a subset or selector. */
export function hasLabels(
  { labels: own = {} }: Partial<Pick<Endpoint, "labels">>,
  labels: Readonly<Record<string, string>> = {},
): boolean {
  return Object.entries(labels).every(([key, value]) => own[key] === value);
}
