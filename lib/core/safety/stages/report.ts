/**
 * Lists the objects that differ from their wanted version during a stage, to report them as
 * `staged`.
 */
import { type BlockedObject, stagedCause } from "../../../base/model/blocks.ts";
import type { StageName } from "./next_stage.ts";
import { keyOfObject, type RelatedObjects } from "./objects.ts";
import { type RunningStage, WAYPOINT_DRAIN_TIME } from "./stager.ts";

const DESCRIPTIONS: Readonly<Record<StageName, string>> = {
  prepare: "the route waits until proxies have its subsets and endpoints",
  switch: "the route is being switched",
  drain: "the old subsets and endpoints stay until no proxy uses them",
};

const AWAITS_WAYPOINT = `old subsets and endpoints stay ${WAYPOINT_DRAIN_TIME / 1000} s ` +
  "longer, because a waypoint keeps using old routes";

export function stageBlocks(
  { name, objects, awaitsWaypoint }: RunningStage,
  { wanted }: RelatedObjects,
): BlockedObject[] {
  const staged = new Map(objects.map((one) => [keyOfObject(one), one]));
  const final = new Map(wanted.map((one) => [keyOfObject(one), one]));
  const cause = stagedCause(awaitsWaypoint ? AWAITS_WAYPOINT : DESCRIPTIONS[name]);
  return [...new Map([...staged, ...final])]
    .filter(([key]) => staged.get(key)?.resource.version !== final.get(key)?.resource.version)
    .map(([, { kind, resource }]) => ({ kind, name: resource.name, ...cause }));
}
