/**
 * Detects an explicit endpoint weight of 0. Its author means no traffic, but Istio's wire format
 * encodes it like an unset weight, which gets a full share. Only the object as written
 * distinguishes the two.
 */
import { isMapping } from "../util/is_mapping.ts";

/** Whether a WorkloadEntry or ServiceEntry endpoint, as written, sets its weight to 0. */
export function hasZeroWeight(entry: unknown): boolean {
  if (!isMapping(entry)) return false;
  const { weight } = entry;
  return weight === 0 || (typeof weight === "string" && /^[-+]?0+$/.test(weight));
}
