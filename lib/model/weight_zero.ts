/**
 * Weight 0 of an endpoint. On the wire of Istio's API it is the same as no weight, which gets a full share;
 * a person means none. Only what was written tells the two apart.
 *
 * @module
 */
import { isMapping } from "../base/is_mapping.ts";

/** Whether a WorkloadEntry, or an endpoint of a ServiceEntry, says that its weight is 0; as it was written. */
export function saysWeightZero(entry: unknown): boolean {
  if (!isMapping(entry)) return false;
  const { weight } = entry;
  return weight === 0 || (typeof weight === "string" && /^[-+]?0+$/.test(weight));
}
