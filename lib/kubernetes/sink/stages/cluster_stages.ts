/**
 * istiod may get a route before its subsets, or an entry before its TLS rule, so such an edit is
 * written to the cluster in stages. This finds the running stages of one owner, and puts their
 * objects in place of the wanted ones. The guard and the grants have already judged the wanted
 * objects. If a stage is refused, the edit continues without those of its routes, but it never skips
 * those of TLS. No I/O.
 */
import {
  type BlockCode,
  type BlockedObject,
  keyOf,
  type ObjectName,
} from "../../../base/model/blocks.ts";
import {
  keyOfObject,
  type RelatedObjects,
  RULE,
  versionOf,
} from "../../../core/safety/stages/objects.ts";
import { type Replacement, withReplacements } from "../../../core/safety/stages/replacements.ts";
import { stageBlocks } from "../../../core/safety/stages/report.ts";
import type { RunningStage } from "../../../core/safety/stages/running_stage.ts";
import { Stager } from "../../../core/safety/stages/stager.ts";
import type { ObjectIndex } from "../live/object_index.ts";
import type { OwnerPlan } from "../plan/planner.ts";
import type { WriteStep } from "../plan/step.ts";
import {
  changedRules,
  hasWaypoint,
  hostsOfTlsChanges,
  lastingBlocks,
  tlsHostsOfEntries,
  writesOf,
} from "./changes.ts";
import { type ClusterGroup, type Confirmed, type Goal, Survey } from "./survey.ts";
import type { Collections } from "../../../core/snapshot/collection.ts";

export interface StagedGroup {
  readonly group: ClusterGroup;
  readonly stage: RunningStage;
}

/** If a stage is refused for one of these causes, the edit skips the stages of its routes. */
const REFUSALS: readonly (BlockCode | undefined)[] = ["rejected", "conflict", "unsupported"];

/** Ends a loop of a route's stages, which no backoff would slow. An edit needs far fewer. */
const MAX_STAGES = 40;

export class ClusterStages {
  readonly #objects: ObjectIndex;
  readonly #stager = new Stager();
  #isFirst = true;
  /** The keys of the objects that were blocked at the last plan. */
  #wereBlocked: ReadonlySet<string> = new Set();
  /** The hosts whose rules with TLS had to change at the last plan. */
  #lastTlsHosts: readonly string[] = [];
  /** The edits that continue without the stages of their routes, as results of {@link editOf}. */
  #skipped = new Set<string>();
  /** The stages of each running edit, in order, by the result of {@link editOf}. */
  #history: ReadonlyMap<string, readonly string[]> = new Map();
  readonly #confirmed = new Map<string, Confirmed>();
  /** The wanted writes that have had a dry run, each as its key and version. */
  #tested: ReadonlySet<string> = new Set();

  constructor(objects: ObjectIndex) {
    this.#objects = objects;
  }

  /** Returns the groups that are in a stage, and yields after each. Times are in milliseconds. */
  *find(goal: Goal, pause: number, now: number): Generator<void, StagedGroup[]> {
    const isFirst = this.#isFirst;
    this.#isFirst = false;
    const { recoversAt } = goal;
    const mayBePrepared = isFirst && recoversAt === undefined;
    const changed = pause > 0
      ? yield* changedRules(goal.planned, goal.review, mayBePrepared, this.#objects)
      : [];
    const tlsHosts = pause > 0 ? hostsOfTlsChanges(goal.planned, goal.review) : [];
    // An earlier process, or the retry of a blocked write, may have just written a rule with TLS.
    const written = isFirst ? tlsHostsOfEntries(goal.planned) : this.#lastTlsHosts;
    this.#lastTlsHosts = tlsHosts;
    const seeds = new Set([...this.#stager.hosts, ...changed.map(keyOf), ...tlsHosts, ...written]);
    const survey = seeds.size > 0
      ? yield* Survey.of(goal, this.#objects, this.#confirmed, seeds)
      : undefined;
    const isUnblocked = (key: string) => this.#wereBlocked.has(key) && !survey!.blocks.has(key);
    const staged: StagedGroup[] = [];
    const skipped = new Set<string>();
    for (const seed of seeds) {
      const group = survey!.groupAround(seed);
      for (const host of group.hosts) seeds.delete(host);
      const skips = this.#skipped.has(editOf(group));
      if (skips) skipped.add(editOf(group));
      // The retry of a blocked write has no stages, so it may have just changed a route.
      const isResumed = isFirst || group.keys.some(isUnblocked);
      const stageOf = (skipsRoutes: boolean): StagedGroup | undefined => {
        const stage = this.#stager.next(group, {
          ...group,
          now,
          pause,
          isResumed,
          recoversAt,
          hasWaypoint: hasWaypoint(group.hosts, this.#objects),
          isFixedRule: (name) => this.#isFixed({ kind: RULE, name }, group),
          skipsRoutes: skipsRoutes || group.skipsRoutes || group.served.length === 0,
        });
        return stage && { group: this.#withUnusedNames(group, stage), stage };
      };
      const whole = stageOf(skips);
      const found = whole === undefined || isWritable(whole) ? whole : stageOf(true);
      if (found !== undefined) staged.push(found);
      yield;
    }
    this.#wereBlocked = new Set(survey?.blocks.keys());
    this.#skipped = skipped;
    yield* this.#countStages(staged);
    const free = new Set(staged.flatMap(({ group }) => [...group.free.keys()]));
    for (const key of this.#confirmed.keys()) if (!free.has(key)) this.#confirmed.delete(key);
    return staged;
  }

  /** A stage may create an object under a temporary name, if no other object has that. */
  #withUnusedNames(group: ClusterGroup, { objects }: RunningStage): ClusterGroup {
    const free = new Map(group.free);
    for (const { kind, resource: { name } } of objects) {
      const key = keyOf({ kind, name });
      if (free.has(key) || this.#isFixed({ kind, name }, group)) continue;
      free.set(key, { kind, name, state: "" });
    }
    return { ...group, free };
  }

  /** Whether a name belongs to a blocked object, to another group, or to another owner. */
  #isFixed({ kind, name }: ObjectName, { free, keys }: ClusterGroup): boolean {
    const key = keyOf({ kind, name });
    return !free.has(key) && (keys.includes(key) || this.#objects.get(kind, name) !== undefined);
  }

  *#countStages(staged: readonly StagedGroup[]): Generator<void, void> {
    const history = new Map<string, readonly string[]>();
    for (const { group, stage } of staged) {
      const edit = editOf(group);
      const earlier = this.#history.get(edit) ?? [];
      const current = editOf({ wanted: stage.objects });
      const stages = earlier.at(-1) === current ? earlier : [...earlier, current];
      if (stages.length > MAX_STAGES) this.#skipped.add(edit);
      history.set(edit, stages);
      yield;
    }
    this.#history = history;
  }

  /** Returns the dry runs that are still due. An edit that would be rejected must not begin. */
  takeTests(staged: readonly StagedGroup[]): WriteStep[] {
    const idOf = (step: WriteStep) => `${keyOf(step)} ${step.target}`;
    const writes = staged.flatMap(({ group }) => group.writes).filter(({ resource }) => resource);
    const untested = writes.filter((step) => !this.#tested.has(idOf(step)));
    this.#tested = new Set(writes.map(idOf));
    return untested.map((step) => ({ ...step, isDryRun: true }));
  }

  /**
   * Records which stages the cluster serves or refuses, given their plan and its blocks. Returns
   * whether {@link find} must be repeated as a result.
   */
  *learn(
    staged: readonly StagedGroup[],
    planned: OwnerPlan,
    blocked: readonly BlockedObject[],
  ): Generator<void, boolean> {
    const writes = writesOf(planned);
    const blocks = lastingBlocks(blocked);
    // An entry that joins a shared one needs no write, but a live one with its name is not that entry.
    const orphans = new Set(planned.plan.orphans.map(keyOf));
    let isOutdated = false;
    for (const { group, stage } of staged) {
      if (group.free.keys().some((key) => REFUSALS.includes(blocks.get(key)?.code))) {
        isOutdated ||= !this.#skipped.has(editOf(group));
        this.#skipped.add(editOf(group));
      }
      // Webhooks change objects, and generated WorkloadEntries lack labels, so only a plan can tell.
      const served = new Set(group.served.map(versionOf));
      for (const object of stage.objects.filter((one) => !served.has(versionOf(one)))) {
        const key = keyOfObject(object);
        const state = group.free.get(key)?.state;
        if (state === undefined || writes.has(key) || blocks.has(key) || orphans.has(key)) continue;
        isOutdated ||= this.#confirmed.get(key)?.state !== state;
        this.#confirmed.set(key, { object, state });
      }
      yield;
    }
    return isOutdated;
  }
}

/** Returns `desired` with the objects of the stages in place of the wanted ones. */
export function* withStages(
  desired: Collections,
  staged: readonly StagedGroup[],
): Generator<void, Collections> {
  const replacements = new Map<string, Replacement>();
  for (const { group: { free }, stage } of staged) {
    const objects = new Map(stage.objects.map((one) => [keyOfObject(one), one.resource]));
    for (const [key, { kind, name }] of free) {
      const resource = objects.get(key) ?? replacements.get(key)?.resource;
      replacements.set(key, { kind, name, resource });
    }
    yield;
  }
  return yield* withReplacements(desired, [...replacements.values()]);
}

/**
 * Lists the changes that wait for a stage. If a write of the stage fails, they report its cause.
 */
export function* blocksOfStages(
  staged: readonly StagedGroup[],
  blocked: readonly BlockedObject[],
): Generator<void, BlockedObject[]> {
  const blocks = lastingBlocks(blocked);
  const all: BlockedObject[] = [];
  for (const { group, stage } of staged) {
    const failure = group.free.keys().map((key) => blocks.get(key)).find(Boolean);
    for (const waiting of stageBlocks(stage, group)) {
      all.push(failure === undefined ? waiting : behind(failure, waiting));
    }
    yield;
  }
  return all;
}

function behind(failure: BlockedObject, { kind, name }: BlockedObject): BlockedObject {
  const { code, reason, remedy, waitsFor = keyOf(failure) } = failure;
  return { kind, name, code, reason, remedy, waitsFor };
}

/** Whether a stage changes only the objects that the owner is free to write. */
function isWritable({ stage: { objects }, group: { wanted, free } }: StagedGroup): boolean {
  const staged = new Set(objects.map(versionOf));
  const final = new Set(wanted.map(versionOf));
  return [...objects, ...wanted].every((one) =>
    free.has(keyOfObject(one)) || (staged.has(versionOf(one)) && final.has(versionOf(one)))
  );
}

function editOf({ wanted }: Pick<RelatedObjects, "wanted">): string {
  return wanted.map(versionOf).sort().join();
}
