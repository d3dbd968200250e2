/** Chooses the requests for one owner: those of its wanted state, or those of the current stages. */
import { keyOf } from "../../../base/model/blocks.ts";
import type { Resource } from "../../../base/model/resource.ts";
import { keyOfObject } from "../../../core/safety/stages/objects.ts";
import type { ClusterChange } from "../blocked_objects.ts";
import type { Cluster } from "../cluster.ts";
import { RULES } from "../findings.ts";
import type { OwnerPlan } from "../planner.ts";
import type { Progress } from "../step.ts";
import type { Outcome, Steps } from "../steps.ts";
import type { Review, StepsInput } from "../steps_input.ts";
import { reviewOfStage, withHeirsOf } from "./changes.ts";
import { blocksOfStages, ClusterStages, type StagedGroup, withStages } from "./cluster_stages.ts";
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

/** The groups that are examined without yielding to the event loop. */
const GROUPS_PER_SLICE = 20;

export class StagedWork {
  readonly #clock: Cluster["clock"];
  readonly #pause: () => number;
  readonly #stages: ClusterStages;
  readonly #stalled: StalledWrites;
  #goals: ReadonlyMap<string, Resource> = new Map();

  /** `pause` returns `push.stagePause` in milliseconds. */
  constructor(
    { clock, objects }: Pick<Cluster, "clock" | "objects">,
    progress: Progress,
    pause: () => number,
  ) {
    this.#clock = clock;
    this.#pause = pause;
    this.#stalled = new StalledWrites(progress);
    this.#stages = new ClusterStages(objects);
  }

  /** By key, the wanted objects of the running stages. */
  get goals(): ReadonlyMap<string, Resource> {
    return this.#goals;
  }

  /** Resolves with undefined if a stage has just ended, so that the caller must plan again. */
  async workFor(input: WorkInput, signal: AbortSignal): Promise<Work | undefined> {
    this.#stalled.follow(() => changesOf(input));
    const work = await this.#choose(input, signal);
    return work && this.#stalled.extend(work, input.time);
  }

  async #choose(input: WorkInput, signal: AbortSignal): Promise<Work | undefined> {
    const { desired, planned, review, plan, stepsOf } = input;
    const causeOf: CauseOf = (change) => this.#stalled.causeOf(change);
    const direct = stepsOf(planned, review, causeOf);
    const staged = await this.#find({
      ...input,
      blocked: () => direct.outcome().blocked,
      passing: () => direct.passing(),
    }, signal);
    const tests = this.#stages.takeTests(staged);
    this.#goals = goalsOf(staged, planned, this.#goals);
    if (staged.length === 0) return direct;

    const ofStages = withHeirsOf(planned, await plan(withStages(desired, staged)));
    const stagedHosts = new Set(staged.flatMap(({ group }) => group.hosts));
    const workloads = { ...ofStages.workloads, stagedHosts };
    const free = staged.flatMap(({ group }) => [...group.free.keys()]);
    const steps = stepsOf(
      { ...ofStages, workloads },
      reviewOfStage(review, ofStages, free),
      causeOf,
    );
    const outcome = steps.outcome();
    const mustRepeat = this.#stages.learn(staged, ofStages, outcome.blocked);
    if (mustRepeat && tests.length === 0) return undefined;
    const groups = staged.map(({ group }) => group);
    if (!mustRepeat && this.#stalled.add(ofStages.plan.writes, groups, () => changesOf(input))) {
      return undefined;
    }
    return {
      ready: () => tests.length > 0 ? tests : steps.ready(),
      repeats: () => steps.repeats(),
      nextDue: staged.reduce((due, { stage }) => Math.min(due, stage.due), steps.nextDue),
      outcome: () => withReport(outcome, staged, planned),
    };
  }

  async #find(goal: Goal, signal: AbortSignal): Promise<StagedGroup[]> {
    const search = this.#stages.find(goal, this.#pause(), this.#clock.now());
    for (let count = 1;; count++) {
      const { done, value } = search.next();
      if (done) return value;
      if (count % GROUPS_PER_SLICE === 0) await this.#clock.sleep(0, signal);
    }
  }
}

function changesOf({ planned, review }: WorkInput): ClusterChange[] {
  const removals = review.removable.map((live) => ({ kind: live.kind, name: live.name, live }));
  return [...planned.plan.writes, ...removals];
}

/** The cluster keeps the stage of an object whose next version is refused, so that keeps its goal. */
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

function withReport(outcome: Outcome, staged: readonly StagedGroup[], goal: OwnerPlan): Outcome {
  // Two versions may share an address during a stage, which the user cannot change.
  const isLasting = new Set(goal.workloads.problems.map(({ subject }) => subject));
  return {
    ...outcome,
    blocked: [...blocksOfStages(staged, outcome.blocked), ...outcome.blocked],
    problems: outcome.problems.filter(({ rule, subject }) =>
      rule !== RULES.sharedAddress.id || isLasting.has(subject)
    ),
  };
}
