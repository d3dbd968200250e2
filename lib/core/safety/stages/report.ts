/**
 * Lists the objects that differ from their wanted version during a stage, to report them as
 * `staged`.
 */
import { type BlockedObject, stagedCause } from "../../../base/model/blocks.ts";
import { keyOfObject, type RelatedObjects } from "./objects.ts";
import type { RunningStage } from "./running_stage.ts";
import { WAYPOINT_DRAIN_TIME } from "./stager.ts";

export const TLS_STAYS = "the old TLS rule stays until no proxy needs it";

const DESCRIPTIONS: Readonly<Record<Exclude<RunningStage["name"], "spare">, string>> = {
  postpone: "the API server was unavailable, and requests would fail until istiod has caught up",
  encrypt: "the entry waits until proxies have its TLS rule",
  prepare: "the route waits until proxies have its subsets and endpoints",
  switch: "the route is being switched",
  drain: "the old subsets and endpoints stay until no proxy uses them",
  release: TLS_STAYS,
};

const AWAITS_WAYPOINT = `old subsets and endpoints stay ${WAYPOINT_DRAIN_TIME / 1000} s ` +
  "longer, because a waypoint keeps using old routes";

export function stageBlocks(
  { name, objects, awaitsWaypoint }: RunningStage,
  { wanted }: RelatedObjects,
): BlockedObject[] {
  if (name === "spare") return [];
  const staged = new Map(objects.map((one) => [keyOfObject(one), one]));
  const final = new Map(wanted.map((one) => [keyOfObject(one), one]));
  const cause = stagedCause(awaitsWaypoint ? AWAITS_WAYPOINT : DESCRIPTIONS[name]);
  return [...new Map([...staged, ...final])]
    .filter(([key]) => staged.get(key)?.resource.version !== final.get(key)?.resource.version)
    .map(([, { kind, resource }]) => ({ kind, name: resource.name, ...cause }));
}
