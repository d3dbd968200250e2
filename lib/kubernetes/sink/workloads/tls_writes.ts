/** Delays the generated WorkloadEntries that must not be written before a TLS rule. No I/O. */
import { namespaceOf } from "../../../base/model/resource.ts";
import type { ObjectIndex } from "../live/object_index.ts";
import type { WriteStep } from "../plan/step.ts";
import { workloadsFor } from "./selection.ts";

/**
 * Leaves out the `waiting` writes. If an entry would then have no endpoint at all, its old ones stay
 * too, as they do in an entry that lists them.
 */
export function withoutWaitingWrites(
  generated: readonly WriteStep[],
  waiting: readonly WriteStep[],
  objects: ObjectIndex,
): readonly WriteStep[] {
  if (waiting.length === 0) return generated;
  const omitted = new Set(waiting);
  const parents = new Set(waiting.map(({ parent }) => parent));
  const passing = generated.filter((step) => parents.has(step.parent) && !omitted.has(step));
  for (const steps of Map.groupBy(passing, ({ parent }) => parent).values()) {
    if (deletesAll(steps, objects)) { for (const step of steps) omitted.add(step); }
  }
  return generated.filter((step) => !omitted.has(step));
}

function deletesAll(steps: readonly WriteStep[], objects: ObjectIndex): boolean {
  if (steps.some(({ verb }) => verb !== "delete")) return false;
  const deleted = new Set(steps.map(({ name }) => name));
  const { name, selectedAs = "" } = steps[0]!.live!;
  return workloadsFor(objects, namespaceOf(name), selectedAs).every((one) => deleted.has(one.name));
}
