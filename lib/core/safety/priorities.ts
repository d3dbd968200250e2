/**
 * For the workaround in `dns_placement.ts`: finds or removes the `failoverPriority` of a
 * DestinationRule, as a decoded message or as JSON.
 */
import { isMapping } from "../../base/util/is_mapping.ts";

const FIELD = "failoverPriority";

/** The fields that lead to it, from a rule or from one another. */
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
