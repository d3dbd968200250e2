/** Computes a large plan of writes with pauses, because the same thread also carries tunnels. */
import { runToCompletion } from "../../../base/util/run_to_completion.ts";
import type { Cluster } from "../live/cluster.ts";
import type { LiveObject } from "../live/objects.ts";
import type { OwnerPlan } from "./planner.ts";

/** The steps between two pauses. Most steps concern one object. */
export const STEPS_PER_SLICE = 200;

/** After this many outdated plans, one is made without a pause. Their caches make it quick. */
const MAX_SLICED_ATTEMPTS = 3;

/** A plan must see one state of the cluster, so it starts over if a pause changes what it reads. */
export async function planInSlices<Plan extends Pick<OwnerPlan, "reads" | "dependsOn">>(
  cluster: Pick<Cluster, "clock" | "subscribe">,
  start: () => Generator<void, Plan>,
  signal: AbortSignal,
): Promise<Plan> {
  for (let attempt = 0; attempt < MAX_SLICED_ATTEMPTS; attempt++) {
    const changed = new Map<LiveObject, readonly string[]>();
    using _ = cluster.subscribe((live, keys) => changed.set(live, keys));
    const work = start();
    let step = work.next();
    for (let count = 1; !step.done; count++) {
      if (count % STEPS_PER_SLICE === 0) await cluster.clock.sleep(0, signal);
      signal.throwIfAborted();
      step = work.next();
    }
    const plan = step.value;
    const isOutdated = changed.entries()
      .some(([live, keys]) => keys.some((key) => plan.reads.has(key)) && plan.dependsOn(live));
    if (!isOutdated) return plan;
  }
  return runToCompletion(start());
}
