/** Keeps the total weight of old and new WorkloadEntries within Envoy's limit. No I/O. */
import { cachedByIdentity } from "../../../base/util/cached_by_identity.ts";
import type { Resource } from "../../../base/model/resource.ts";
import { decodeObject } from "../../../core/snapshot/decode_object.ts";
import { editEntry, exceedsTotalWeight } from "../../../core/snapshot/endpoints.ts";
import { WORKLOAD_ENTRY } from "../../../core/snapshot/instances.ts";
import { decodeEntry } from "../../../base/wire/decode_entry.ts";
import type { LiveObject } from "../live/objects.ts";
import type { Generated } from "./generate.ts";

const liveWeight = cachedByIdentity(({ spec }: LiveObject): number => JSON.parse(spec).weight ?? 0);
const wantedWeight = cachedByIdentity((workload: Resource): number => {
  const { weight = 0 }: { weight?: number } = decodeObject(WORKLOAD_ENTRY, workload).spec;
  return weight;
});

/** Whether the sum could overflow on the way from `existing`, whatever the order of the writes. */
export function mayOverflow(existing: readonly LiveObject[], { workloads }: Generated): boolean {
  const weights = new Map(existing.map((live) => [live.name, liveWeight(live)]));
  if (weights.values().every((weight) => weight <= 1)) return false;
  for (const [name, { resource }] of workloads) {
    weights.set(name, Math.max(weights.get(name) ?? 0, wantedWeight(resource)));
  }
  return exceedsTotalWeight(Array.from(weights.values(), (weight) => ({ weight })));
}

export const withoutWeights = cachedByIdentity((entry: Resource): Resource => {
  const decoded = decodeEntry(entry)!;
  const endpoints = decoded.entry.endpoints.map((one) => ({ ...one, weight: 0 }));
  return editEntry(entry, decoded, { endpoints });
});
