/**
 * An edit that changes a route reaches the cluster in stages. This chooses an owner's next requests
 * to the API server: for the current stages if any are running, and otherwise for the wanted state.
 */
import { type BlockedObject, keyOf } from "../../../base/model/blocks.ts";
import type { Resource } from "../../../base/model/resource.ts";
import { keyOfObject } from "../../../core/safety/stages/objects.ts";
import { SERVICE_ENTRY } from "../../../core/snapshot/instances.ts";
import type { ClusterChange } from "../live/cluster_change.ts";
import type { Cluster } from "../live/cluster.ts";
import { RULES } from "../findings.ts";
import type { OwnerPlan } from "../plan/planner.ts";
import type { StepHistory, WriteStep } from "../plan/step.ts";
import { StepQueue } from "../write/step_queue.ts";
import type { ReconcileOutcome, Steps } from "../write/steps.ts";
import type { Review, StepsInput } from "../order/steps_input.ts";
import { reviewOfStage, withHeirsOf } from "./changes.ts";
import { blocksOfStages, ClusterStages, type StagedGroup, withStages } from "./cluster_stages.ts";
import { withRevokedEntriesEmptied } from "./revoked_entries.ts";
import { StalledWrites, type Work } from "./stalled_writes.ts";
import type { Goal } from "./survey.ts";
import type { Collections } from "../../../core/snapshot/collection.ts";

type CauseOf = NonNullable<StepsInput["delayOf"]>;

export interface WorkInput extends Omit<Goal, "blocked" | "passing"> {
  /** Plans other objects in place of the desired ones. */
  readonly plan: (desired: Collections) => Promise<OwnerPlan>;
  /** `causeOf` blocks further changes. */
  readonly stepsOf: (planned: OwnerPlan, review: Review, causeOf: CauseOf) => Steps;
  /** Steps are due if their time has come by then. */
  readonly time: number;
}

/** The running stages, and what their plan needs. */
interface Found {
  readonly staged: readonly StagedGroup[];
  /** The dry runs that must precede the stages. */
  readonly tests: readonly WriteStep[];
  /** The desired objects, with those of the stages. */
  readonly collections: Collections;
  readonly stagedHosts: ReadonlySet<string>;
  /** The keys of the objects that the stages may replace. */
  readonly free: readonly string[];
}

/** The time for which stages are planned without yielding to the event loop, in milliseconds. */
const SLICE = 15;

export class StagedWork {
  readonly #clock: Cluster["clock"];
  readonly #progress: StepHistory;
  readonly #pause: () => number;
  readonly #stages: ClusterStages;
  readonly #stalled: StalledWrites;
  #goals: ReadonlyMap<string, Resource> = new Map();
  #failsCalls = false;

  /** `pause` returns `push.stagePause` in milliseconds. */
  constructor(
    { clock, objects }: Pick<Cluster, "clock" | "objects">,
    progress: StepHistory,
    pause: () => number,
  ) {
    this.#clock = clock;
    this.#progress = progress;
    this.#pause = pause;
    this.#stalled = new StalledWrites(progress);
    this.#stages = new ClusterStages(objects);
  }

  /** By key, the wanted objects of the running stages. */
  get goals(): ReadonlyMap<string, Resource> {
    return this.#goals;
  }

  /** Whether requests would go on failing if the writes stopped now. */
  get failsCalls(): boolean {
    return this.#failsCalls;
  }

  /** Resolves with undefined if a stage has just ended, so that the caller must plan again. */
  async workFor(input: WorkInput, signal: AbortSignal): Promise<Work | undefined> {
    this.#stalled.follow(() => changesOf(input));
    const work = await this.#choose(input, signal);
    if (work === undefined) return undefined;
    const queue = new StepQueue(this.#progress, input.time);
    return withRevokedEntriesEmptied(this.#stalled.extend(work, input.time), input, queue);
  }

  async #choose(input: WorkInput, signal: AbortSignal): Promise<Work | undefined> {
    const { planned, review, plan, stepsOf } = input;
    const causeOf: CauseOf = (change) => this.#stalled.causeOf(change);
    const direct = stepsOf(planned, review, causeOf);
    const goal = {
      ...input,
      blocked: () => direct.outcome().blocked,
      passing: () => direct.passing(),
    };
    const found = await this.#inSlices(this.#find(goal), signal);
    // The last writes of an edit follow its last stage.
    this.#failsCalls = found?.staged.some(({ stage }) => stage.failsCalls) ||
      (this.#failsCalls && direct.ready().length > 0);
    if (found === undefined) return direct;

    const { staged, tests, collections, stagedHosts, free } = found;
    const ofStages = withHeirsOf(planned, await plan(collections));
    const workloads = { ...ofStages.workloads, stagedHosts };
    const steps = stepsOf(
      { ...ofStages, workloads },
      reviewOfStage(review, ofStages, free),
      causeOf,
    );
    const outcome = steps.outcome();
    const learning = this.#stages.learn(staged, ofStages, outcome.blocked);
    const mustRepeat = await this.#inSlices(learning, signal);
    if (mustRepeat && tests.length === 0) return undefined;
    const groups = staged.map(({ group }) => group);
    if (!mustRepeat && this.#stalled.add(ofStages.plan.writes, groups, () => changesOf(input))) {
      return undefined;
    }
    const waiting = await this.#inSlices(blocksOfStages(staged, outcome.blocked), signal);
    return {
      ready: () => tests.length > 0 ? tests : withoutEarlyJoins(steps.ready(), staged),
      repeats: () => withEarlyEntriesTested(steps.repeats(), staged),
      nextDue: staged.reduce((due, { stage }) => Math.min(due, stage.due), steps.nextDue),
      outcome: () => withReport(outcome, waiting, planned),
    };
  }

  *#find(goal: Goal): Generator<void, Found | undefined> {
    const staged = yield* this.#stages.find(goal, this.#pause(), this.#clock.now());
    const tests = this.#stages.takeTests(staged);
    yield;
    this.#goals = goalsOf(staged, goal.planned, this.#goals);
    if (staged.length === 0) return undefined;
    const collections = yield* withStages(goal.desired, staged);
    const stagedHosts = new Set(staged.flatMap(({ group }) => group.hosts));
    const free = staged.flatMap(({ group }) => [...group.free.keys()]);
    yield;
    return { staged, tests, collections, stagedHosts, free };
  }

  /** Finishes the work also after an abort, because it updates what the stages remember. */
  async #inSlices<Result>(work: Generator<void, Result>, signal: AbortSignal): Promise<Result> {
    while (true) {
      const until = this.#clock.now() + SLICE;
      do {
        const { done, value } = work.next();
        if (done) return value;
      } while (this.#clock.now() < until);
      await this.#clock.sleep(0, signal);
    }
  }
}

/** A stage keeps a joining entry for the sake of its WorkloadEntries, but its creation must wait. */
function withoutEarlyJoins(
  steps: readonly WriteStep[],
  staged: readonly StagedGroup[],
): readonly WriteStep[] {
  const early = new Set(
    staged.filter(({ stage }) => stage.name === "encrypt")
      .flatMap(({ group }) => group.wanted.filter((one) => group.isJoining?.(one)))
      .map(keyOfObject),
  );
  return steps.filter((step) => step.verb !== "create" || step.isDryRun || !early.has(keyOf(step)));
}

/** A blocked entry is no part of its group's stages, so its retry could overtake their TLS. */
function withEarlyEntriesTested(
  retries: readonly WriteStep[],
  staged: readonly StagedGroup[],
): WriteStep[] {
  const early = new Set(
    staged.filter(({ stage }) => stage.isTlsNew)
      .flatMap(({ group: { keys, free } }) => keys.filter((key) => !free.has(key))),
  );
  const isEarly = (step: WriteStep): boolean =>
    step.kind === SERVICE_ENTRY && step.resource !== undefined && !step.endpoints &&
    early.has(keyOf(step));
  return retries.map((step) => isEarly(step) ? { ...step, isDryRun: true } : step);
}

function changesOf({ planned, review }: WorkInput): ClusterChange[] {
  const removals = review.removable.map((live) => ({ kind: live.kind, name: live.name, live }));
  return [...planned.plan.writes, ...removals];
}

/** An object whose next version is refused stays in its stage, so it keeps its earlier goal. */
function goalsOf(
  staged: readonly StagedGroup[],
  { plan: { refused } }: OwnerPlan,
  earlier: ReadonlyMap<string, Resource>,
): Map<string, Resource> {
  const wanted = staged.flatMap(({ group }) => group.wanted);
  const goals = new Map(wanted.map((one) => [keyOfObject(one), one.resource]));
  for (const key of refused.map(keyOf)) if (earlier.has(key)) goals.set(key, earlier.get(key)!);
  return goals;
}

function withReport(
  outcome: ReconcileOutcome,
  waiting: readonly BlockedObject[],
  goal: OwnerPlan,
): ReconcileOutcome {
  // Two versions may share an address during a stage, which the user cannot change.
  const isLasting = new Set(goal.workloads.problems.map(({ subject }) => subject));
  return {
    ...outcome,
    blocked: [...waiting, ...outcome.blocked],
    problems: outcome.problems.filter(({ rule, subject }) =>
      rule !== RULES.sharedAddress.id || isLasting.has(subject)
    ),
  };
}
