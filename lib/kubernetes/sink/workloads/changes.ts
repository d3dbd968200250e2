/**
 * The sink may write the endpoints of a ServiceEntry as WorkloadEntries. This compares the wanted
 * WorkloadEntries with the cluster, and returns the writes and deletions, or the reason why the
 * endpoints must stay inline. No I/O.
 */
import { resourceNameOf, SERVICE } from "../../api/resources.ts";
import { nameConflict, type SinkProblem } from "../findings.ts";
import { isCurrent, type PlanInput, type Write } from "../plan/plan.ts";
import { deleteStep, type WriteStep, writeStep } from "../plan/step.ts";
import type { Generated } from "./generate.ts";
import {
  isGone,
  type LiveObject,
  MANAGED_BY,
  OWNER_KEY,
  ownerLabel,
  parentOf,
  VERSION_KEY,
} from "../live/objects.ts";
import { LabelUsers } from "./label_users.ts";
import { WORKLOAD_ENTRY } from "../../../core/snapshot/instances.ts";
import { keyOf } from "../../../base/model/blocks.ts";
import { formatLabels } from "../../../core/convert/analysis/label_index.ts";
import type { ClusterView } from "../order/cluster_destination.ts";
import { isWithdrawn } from "../live/index_keys.ts";

export interface ShapeInput extends PlanInput, Pick<ClusterView, "limitsOf"> {
  /** Returns why a step keeps failing, if it does. */
  readonly problemOf: (step: WriteStep) => SinkProblem | undefined;
}

export interface WorkloadObstacle extends Pick<SinkProblem, "message" | "hint"> {
  /** The rule of a write that has failed. */
  readonly rule?: SinkProblem["rule"];
  /** Set if the WorkloadEntries would get the traffic of another service. */
  readonly isMisdirected?: true;
}

/** Returns the owner's generated WorkloadEntries, by the name of their entry. */
export function existingWorkloads(input: PlanInput): Map<string, LiveObject[]> {
  const { owner, objects, desired } = input;
  const own = objects.ownedBy(ownerLabel(owner)).values().filter((live) =>
    parentOf(live) !== undefined && !isGone(live) && !desired.get(live.kind)?.get(live.name)
  );
  return Map.groupBy(own, (live) => parentOf(live)!);
}

export function writesFor({ workloads }: Generated, input: ShapeInput): WriteStep[] {
  return Array.from(workloads, ([name, { resource }]): Write => {
    return { kind: WORKLOAD_ENTRY, name, resource, live: input.objects.get(WORKLOAD_ENTRY, name) };
  }).filter((write) => !isCurrent(write, input) && !staysWithdrawn(write)).map((write) =>
    writeStep(write, false)
  );
}

/** Replicas withdraw an unhealthy site from a shared host. Its plan must not undo that as drift. */
function staysWithdrawn({ live, resource }: Write): boolean {
  return live?.isUnhealthy === true && isWithdrawn(live) &&
    live.annotations[VERSION_KEY] === resource.version;
}

export function deletesFor(objects: readonly LiveObject[]): WriteStep[] {
  return objects.filter(({ isTerminating }) => !isTerminating).map(deleteStep);
}

export function findObstacle(
  namespace: string,
  { workloads, dropsLabels }: Generated,
  users: LabelUsers,
  { owner, objects, isWatched }: ShapeInput,
): WorkloadObstacle | undefined {
  const needs = (kind: string, verbs: string, purpose: string) =>
    isWatched({ kind, namespace }) ? undefined : {
      message: `the account may not ${purpose}`,
      hint: `grant ${verbs} on ${
        kind === SERVICE ? "services" : resourceNameOf(kind)
      } in ${namespace}`,
    };
  const keepsLabels = workloads.values().some(({ labels }) => Object.keys(labels).length > 0);
  const missing = [
    needs(WORKLOAD_ENTRY, "list, watch, create, patch and delete", "use WorkloadEntries"),
    dropsLabels && needs("DestinationRule", "list and watch", "read which labels rules use"),
    keepsLabels && needs(SERVICE, "list and watch", "read which labels Services select"),
  ].find(Boolean);
  if (missing) return missing;
  const marks = { ...MANAGED_BY, [OWNER_KEY]: ownerLabel(owner) };
  for (const [workload, { labels }] of workloads) {
    const live = objects.get(WORKLOAD_ENTRY, workload);
    if (live !== undefined && live.owner !== marks[OWNER_KEY]) return nameConflict(live, owner);
    const other = users.selectorOf(namespace, { ...labels, ...marks });
    if (other === undefined) continue;
    return {
      message: `the ${keyOf(other)} would select its WorkloadEntries, and send them its traffic`,
      hint: `let its subsets use other labels than ${formatLabels(other.selector!)}`,
      isMisdirected: true,
    };
  }
  return undefined;
}
