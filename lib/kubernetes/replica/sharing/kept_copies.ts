/**
 * Two sites have sent an identical ServiceEntry, and the one that does not own it makes an edit that
 * is refused. The entry is then that site's previous version, so it must still pass to the site when
 * its owner removes it.
 */
import { SERVICE_ENTRY } from "../../../core/snapshot/instances.ts";
import { isLost } from "../../sink/judge/lost_hosts.ts";
import type { ClusterPlan, PlanInput } from "../../sink/plan/plan.ts";
import { markOfLive, marksOfSent } from "./copies.ts";
import { foreignObject } from "./lost_objects.ts";

/** Returns the marks that stay in the site's Lease, of those `recorded` there. */
export function marksOfKeptEntries(
  { refused }: ClusterPlan,
  input: PlanInput,
  recorded: ReadonlySet<string> | undefined,
): string[] {
  return refused.filter((one) => one.kind === SERVICE_ENTRY && !isLost(one)).flatMap((edit) => {
    const live = foreignObject(edit, input);
    if (live === undefined) return [];
    const mark = markOfLive(live, input.objects);
    // The same version is refused if the site has lost a grant for it.
    return recorded?.has(mark) && !marksOfSent(edit.resource).includes(mark) ? mark : [];
  });
}
