/**
 * Two sites may send DestinationRules with one name, and only one is written. This finds the
 * loser's VirtualServices that route to a subset which the winner's rule lacks, so that they are
 * removed.
 */
import type { ObjectName } from "../../../base/model/blocks.ts";
import { RULE_KINDS } from "../../../base/model/shared_hosts.ts";
import { ruleKey } from "../../sink/live/index_keys.ts";
import { isGone, type LiveObject, ownerLabel } from "../../sink/live/objects.ts";
import type { ClusterPlan, PlanInput, RefusedWrite } from "../../sink/plan/plan.ts";
import { decodeObject } from "../../../core/snapshot/decode_object.ts";
import { referencesOfResource } from "../../../core/safety/references.ts";
import {
  routedSubsets,
  subsetLabels,
  type SubsetName,
  type TrafficSpec,
} from "../../../core/safety/resolve/needs.ts";
import { ROUTE, RULE } from "../../../core/safety/stages/objects.ts";

/** Returns the object of that name, if another source has written it. */
export function foreignObject(
  { kind, name }: ObjectName,
  input: PlanInput,
): LiveObject | undefined {
  const live = input.objects.get(kind, name);
  if (live?.owner === undefined || isGone(live)) return undefined;
  return live.owner === ownerLabel(input.owner) ? undefined : live;
}

export function isWrittenRule({ kind, isWritten, isTerminating }: LiveObject): boolean {
  return RULE_KINDS.includes(kind) && isWritten && !isTerminating;
}

/**
 * Finds the source's routes that use an undefined subset because its DestinationRule has lost its
 * name. Maps each route to the rule that has won the name, which may be for another host.
 */
export function findBrokenRoutes(
  { owned, refused }: ClusterPlan,
  input: PlanInput,
): Map<LiveObject, LiveObject> {
  const { objects, desired } = input;
  const broken = new Map<LiveObject, LiveObject>();
  const losses = refused.filter(({ kind, cause }) => kind === RULE && cause?.code === "conflict")
    .map((rule) => ({ rule, winner: foreignObject(rule, input) }))
    .filter(({ winner }) => winner !== undefined);
  if (losses.length === 0) return broken;
  const lacking = (route: TrafficSpec): SubsetName[] =>
    routedSubsets(route).filter(({ host, subset }) =>
      !objects.find(ruleKey(host)).values()
        .some((rule) => !isGone(rule) && subsetLabels(JSON.parse(rule.spec), subset))
    );
  const defines = ({ resource }: RefusedWrite, { host, subset }: SubsetName): boolean =>
    referencesOfResource(RULE, resource).hosts.includes(host) &&
    subsetLabels(decodeObject(RULE, resource).spec, subset) !== undefined;
  for (const route of owned.filter((live) => live.kind === ROUTE && isWrittenRule(live))) {
    const sent = desired.get(ROUTE)?.get(route.name);
    if (sent === undefined || lacking(JSON.parse(route.spec)).length === 0) continue;
    // Only such a route waits for the lost rule. Any other would be written again at once.
    const needed = lacking(decodeObject(ROUTE, sent).spec);
    const loss = losses.find(({ rule }) => needed.some((subset) => defines(rule, subset)));
    if (loss !== undefined) broken.set(route, loss.winner!);
  }
  return broken;
}
