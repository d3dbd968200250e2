/** Delays the WorkloadEntries that are generated for a new ServiceEntry while it waits. No I/O. */
import { keyOf, type ObjectName } from "../../../base/model/blocks.ts";
import { SERVICE_ENTRY } from "../../../core/snapshot/instances.ts";
import type { ClusterChange } from "../live/cluster_change.ts";
import type { WriteStep } from "../plan/step.ts";

/** Returns the ServiceEntry that the WorkloadEntry of a step was generated for. */
export function entryOf({ parent }: WriteStep): ObjectName {
  return { kind: SERVICE_ENTRY, name: parent! };
}

/**
 * Leaves out the WorkloadEntry writes for the entries among `waiting` that do not exist yet. They
 * would be of no use, and in a rename the old entry could select them beside its own.
 */
export function withoutEarlyWrites(
  generated: readonly WriteStep[],
  waiting: readonly ClusterChange[],
): readonly WriteStep[] {
  const absent = new Set(waiting.filter(({ live }) => !live).map(keyOf));
  if (absent.size === 0) return generated;
  return generated.filter((step) =>
    step.verb === "delete" || step.isOffer || !absent.has(keyOf(entryOf(step)))
  );
}
