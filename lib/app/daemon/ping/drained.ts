/** The step of `ping` that names the drained backends of a service in this instance's files. */
import { listFirst } from "../../../base/util/text.ts";
import { type CheckStep, ok, warning } from "../../../core/plugin/diagnosis/step.ts";
import { drainedIn, hasDrain } from "../../admin/drained.ts";
import type { AdminServiceSources } from "../admin_sources.ts";

const MAX_NAMED = 5;

export function drainSteps(
  key: string,
  { rollout, checks }: Pick<AdminServiceSources, "rollout" | "checks">,
): CheckStep[] {
  // The live snapshot would lack a drained backend that has been stopped.
  const snapshot = rollout().of(rollout().waves[0]!)?.snapshot;
  const record = snapshot?.services.get(key);
  if (snapshot === undefined || record === undefined || !hasDrain(record)) return [];
  const drained = drainedIn(snapshot, key, checks()?.endpoints(key) ?? []);
  if (drained.length > 0) {
    return [ok("delivery", `drained, and so not tested: ${listFirst(drained, MAX_NAMED)}`)];
  }
  const detail = "its `drain` is ignored, because too few other backends would remain";
  return [warning("delivery", detail, "add or repair a backend before you stop the draining one")];
}
