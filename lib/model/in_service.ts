/**
 * Determines which endpoints of a service receive new requests, and their failover priority.
 *
 * @module
 */
import type { Endpoint, Service } from "./service.ts";

/** The fields of a service that determine whether `drain` applies. */
export type Operated = Pick<Service, "endpoints" | "minHealthy">;

/**
 * Whether `drain` applies to this service. If every endpoint is draining, or the share of the
 * others is below `minHealthy`, it is ignored and all endpoints stay in service.
 */
export function honoursDrain({ endpoints, minHealthy = 0 }: Operated): boolean {
  const staying = endpoints.filter(({ drain }) => drain !== true).length;
  return staying > 0 && staying >= minHealthy * endpoints.length;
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
  const places = endpoints.map(({ locality }) => {
    const place = failover.findIndex((one) => isWithin(locality, one));
    return place < 0 ? failover.length : place;
  });
  const taken = [...new Set(places)].sort((a, b) => a - b);
  return places.map((place) => taken.indexOf(place));
}

/** Whether a locality (`region/zone/subzone`) equals `outer` or lies within it. */
export function isWithin(locality: string, outer: string): boolean {
  return locality === outer || locality.startsWith(`${outer}/`);
}

/** Whether an endpoint has all these labels. */
export function hasLabels(
  endpoint: Pick<Endpoint, "labels">,
  labels: Readonly<Record<string, string>>,
): boolean {
  return Object.entries(labels).every(([key, value]) => endpoint.labels[key] === value);
}
