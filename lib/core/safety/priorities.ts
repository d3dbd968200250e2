/**
 * `failoverPriority` can crash istiod on DNS endpoints (see `dns_placement.ts`). This file finds or
 * removes that field in a DestinationRule, given as a decoded message or as JSON.
 */
import { isMapping } from "../../base/util/is_mapping.ts";

const FIELD = "failoverPriority";

/** The fields that can contain `failoverPriority`, directly or through one another. */
const PARENTS: readonly string[] = [
  "subsets",
  "trafficPolicy",
  "portLevelSettings",
  "loadBalancer",
  "localityLbSetting",
  "zoneAwareLbSetting",
];

export function hasPriorities(spec: unknown): boolean {
  if (Array.isArray(spec)) return spec.some(hasPriorities);
  if (!isMapping(spec)) return false;
  const own = spec[FIELD];
  return (Array.isArray(own) && own.length > 0) || PARENTS.some((key) => hasPriorities(spec[key]));
}

export function withoutPriorities<Spec>(spec: Spec): Spec {
  if (Array.isArray(spec)) return spec.map(withoutPriorities) as Spec;
  if (!isMapping(spec)) return spec;
  const fields = Object.entries(spec).map(([key, value]) => {
    if (key === FIELD) return [key, []];
    return [key, PARENTS.includes(key) ? withoutPriorities(value) : value];
  });
  return Object.fromEntries(fields);
}
