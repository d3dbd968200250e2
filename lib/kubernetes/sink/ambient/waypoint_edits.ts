/**
 * An entry's namespace and labels choose its waypoint. istiod reports the result only after the
 * write, and the report names no version. So an edit of that choice is first written as a
 * placeholder. The last step before the request decides that, so that an edit which is refused or
 * waits takes no endpoints from the version that stays. No I/O.
 */
import type { Resource } from "../../../base/model/resource.ts";
import { SERVICE_ENTRY } from "../../../core/snapshot/instances.ts";
import { isGone, type LiveObject } from "../live/objects.ts";
import type { PlanInput } from "../plan/plan.ts";
import type { WriteStep } from "../plan/step.ts";
import { changesWaypoint, holdersOf } from "./holders.ts";
import { placeholderFor } from "./placeholders.ts";
import type { TlsHistory } from "./tls_history.ts";
import { waitOf } from "./waypoint_waits.ts";

/** Returns the step, or one that writes a placeholder if it gives a host with TLS another waypoint. */
export function awaitingWaypoint(
  step: WriteStep,
  input: PlanInput,
  history: TlsHistory,
): WriteStep {
  const { kind, resource, live, endpoints, isDryRun } = step;
  if (kind !== SERVICE_ENTRY || resource === undefined || endpoints || isDryRun) return step;
  const isUpdate = live !== undefined && !isGone(live);
  const holders = (isUpdate ? [live] : earlierHolders(resource, input, history))
    .filter(({ owner }) => owner !== undefined);
  const isChange = holders.length > 0 &&
    holders.every((one) => changesWaypoint(resource, one, isUpdate));
  if (!isChange || waitOf(resource, undefined, input) === undefined) return step;
  return { ...step, resource: placeholderFor(resource, holders[0], input) };
}

/** The old entry of a move may be deleted before the new one is created. */
function earlierHolders(entry: Resource, input: PlanInput, history: TlsHistory): LiveObject[] {
  const holders = holdersOf(entry, input);
  return holders.length > 0 ? holders : history.lastHoldersOf(entry);
}
