/** The steps of `ping` that name the drained backends of a service. */
import { listFirst, plural } from "../../../base/util/text.ts";
import { type CheckStep, ok, warning } from "../../../core/plugin/diagnosis/step.ts";
import { reportedOf } from "../../../sites/fleet/service_health.ts";
import { drainedIn, hasDrain } from "../../admin/drained.ts";
import type { AdminServiceSources } from "../admin_sources.ts";
import type { Origin } from "./destination.ts";

const MAX_NAMED = 5;

/** A site's report has only their number. */
export function reportedDrainSteps(key: string, origins: readonly Origin[]): CheckStep[] {
  return origins.flatMap(({ name, members }) => {
    const drained = members.map((site) => reportedOf(key, site)?.drained).find(Boolean);
    if (drained === undefined) return [];
    return [ok("site", `drained at ${name}, and so not tested: ${plural(drained, "backend")}`)];
  });
}

/** For a service in this instance's files. */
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
