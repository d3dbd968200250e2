/**
 * Site A has the host `pos.example.org`. Sites B and C want it too, and are blocked. When A gives the
 * host up, the replicas of B and C both see that it is free, and the faster write would win. A single
 * receiver gives it to B, which first connected before C, and replicas must do the same. So this
 * file takes C's writes out of its plan while B is connected and still waits. The same holds for
 * the name of a ServiceEntry.
 *
 * A source's Lease lists hashes ("marks") of what the source waits for, until the source has taken
 * that name or host, or cannot take it.
 */
import { nameKey } from "../../../sources/hosts/ranking.ts";
import { type BlockCause, keyOf } from "../../../base/model/blocks.ts";
import { RULE_KINDS } from "../../../base/model/shared_hosts.ts";
import { blockCauseOf, RULES, type SinkProblem } from "../../sink/findings.ts";
import { isLost } from "../../sink/judge/lost_hosts.ts";
import { isGone, type LiveObject, ownerLabel, summarizeDesired } from "../../sink/live/objects.ts";
import type { ClusterPlan, RefusedWrite, Write } from "../../sink/plan/plan.ts";
import { writeStep } from "../../sink/plan/step.ts";
import { existingWorkloads, type ShapeInput } from "../../sink/workloads/changes.ts";
import { SERVICE_ENTRY } from "../../../core/snapshot/instances.ts";
import { referencesOfResource } from "../../../core/safety/references.ts";
import { nextMark, type Offers, waitMark } from "../lease_offers.ts";
import { marksOfSent } from "./copies.ts";
import { awaitsEarlierSite } from "./findings.ts";
import { compareSites, type OtherSites, waitingSites } from "./other_sites.ts";

export interface Succession {
  /** Without the writes that leave a name or host to another source. */
  readonly plan: ClusterPlan;
  /** The marks of what the source waits for. */
  readonly marks: readonly string[];
}

export interface Contenders {
  readonly sites: OtherSites & { readonly hasOffers: boolean };
  /** Like `sites`, but the plan is repeated when facts that it has read change. */
  readonly followed: OtherSites;
  /** Returns what the source's own Lease has now. */
  readonly recorded: () => Offers | undefined;
}

export function settleSuccession(
  plan: ClusterPlan,
  input: ShapeInput,
  contenders: Contenders,
): Succession {
  const { sites, followed } = contenders;
  // A single receiver does not store an entry that lacks its TLS, so that has no place in the queue.
  const lost = plan.refused
    .filter((one) => one.kind === SERVICE_ENTRY && !one.cause?.awaitsTls)
    .filter((one) => isLost(one) || awaitsFreeHost(one));
  const marks = [
    ...lost.flatMap((write) => marksOfWaiting(write, input)),
    ...marksOfUngrantedCopies(plan.refused),
  ];
  if (!sites.hasOffers) return { plan, marks };

  const recorded = contenders.recorded()?.marks;
  const yielding = new Map<Write, SinkProblem>();
  let serving: ReadonlyMap<string, unknown> | undefined;
  for (const write of plan.writes.filter(({ kind }) => kind === SERVICE_ENTRY)) {
    const wanted = keysOf(write, input).free.map(waitMark);
    const hasWaited = wanted.some((mark) => recorded?.has(mark));
    const rivals = waitingSites(wanted, followed).filter((site) => site !== input.owner);
    if (!hasWaited && rivals.length === 0) continue;
    // An owner whose entry someone has deleted, or a member of one that has gone, comes first.
    serving ??= existingWorkloads(input);
    const isNew = write.live === undefined || isGone(write.live);
    const wasServed = isNew && (serving.has(write.name) || input.storedAs.get(write.resource));
    if (!hasWaited && wasServed) continue;
    if (rivals.some((site) => !hasWaited || compareSites(site, input.owner, sites) < 0)) {
      yielding.set(write, awaitsEarlierSite(write.name));
    }
    if (hasWaited && mayPass(write, plan, input)) marks.push(...wanted);
  }
  return { plan: yielding.size === 0 ? plan : without(yielding, plan), marks };
}

/** A grant by a pattern covers a host only while no other site has it. */
function awaitsFreeHost({ live, cause }: RefusedWrite): boolean {
  return live === undefined && cause?.awaitsFreeHost === true;
}

function marksOfWaiting(write: Write, input: ShapeInput): string[] {
  const { taken, holders } = keysOf(write, input);
  const [holder] = holders;
  return [...taken.map(waitMark), ...holders.size === 1 ? [nextMark(holder!.name)] : []];
}

/** Such an entry and its rules may be identical to the served ones, which then pass unchanged. */
function marksOfUngrantedCopies(refused: readonly RefusedWrite[]): string[] {
  const entries = new Set(refused.filter(awaitsFreeHost).map(keyOf));
  return refused
    .filter((one) => one.live === undefined && entries.has(keyOf(one.cause?.causedBy ?? one)))
    .flatMap(({ resource }) => marksOfSent(resource));
}

/**
 * Returns the name and the hosts of an entry that nobody has, those that another owner has, and the
 * entries that have any.
 */
function keysOf(
  { name, resource }: Write,
  { objects, owner }: ShapeInput,
): { readonly free: string[]; readonly taken: string[]; readonly holders: Set<LiveObject> } {
  const label = ownerLabel(owner);
  const named = objects.get(SERVICE_ENTRY, name);
  const holdersByKey = new Map([[nameKey(name), named ? [named] : []]]);
  for (const host of summarizeDesired(resource).hosts) {
    holdersByKey.set(host, [...objects.find(host)].filter((one) => one.owner !== undefined));
  }
  const free: string[] = [];
  const taken: string[] = [];
  for (const [key, holders] of holdersByKey) {
    if (holders.every(isGone)) free.push(key);
    else if (holders.some((one) => one.owner !== label)) taken.push(key);
  }
  return { free, taken, holders: new Set([...holdersByKey.values()].flat()) };
}

/** Whether an entry can be written, and so may keep its turn. A rename also needs its rules. */
function mayPass(
  write: Write,
  { writes, refused, owned }: ClusterPlan,
  input: ShapeInput,
): boolean {
  const problemOf = (one: Write): SinkProblem | undefined => input.problemOf(writeStep(one, false));
  const own = problemOf(write);
  const isOutage = own?.rule === RULES.blocked.id && own.namespace === undefined;
  if (own !== undefined && !isOutage) return false;
  const { hosts } = summarizeDesired(write.resource);
  const isRename = owned.some((live) => live.hosts.some((host) => hosts.includes(host)));
  return !isRename || (refused.length === 0 && !writes.some(problemOf));
}

/** Blocks the writes of these entries, and of the rules for the hosts that they would gain. */
function without(yielding: ReadonlyMap<Write, SinkProblem>, plan: ClusterPlan): ClusterPlan {
  const owned = new Set(plan.owned.flatMap(({ hosts }) => hosts));
  const causes = new Map<Write, BlockCause>();
  const rules = plan.writes.filter(({ kind }) => RULE_KINDS.includes(kind));
  for (const [entry, why] of yielding) {
    const cause = blockCauseOf(why);
    causes.set(entry, cause);
    const gained = summarizeDesired(entry.resource).hosts.filter((host) => !owned.has(host));
    for (const rule of rules) {
      const { hosts } = referencesOfResource(rule.kind, rule.resource);
      if (!hosts.some((host) => gained.includes(host))) continue;
      causes.set(rule, { ...cause, waitsFor: keyOf(entry) });
    }
  }
  const refused = Array.from(causes, ([write, cause]): RefusedWrite => {
    const live = write.live && !isGone(write.live) ? write.live : undefined;
    return { ...write, live, cause };
  });
  return {
    ...plan,
    writes: plan.writes.filter((write) => !causes.has(write)),
    refused: [...plan.refused, ...refused],
    problems: [...plan.problems, ...yielding.values()],
    awaitsOtherSites: true,
  };
}
