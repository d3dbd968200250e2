/** Keeps the objects of one owner equal to its desired state. */
import { inBatches } from "../../base/slices.ts";
import type { Logger } from "../../log/log.ts";
import type { NamespaceRecord } from "../../plugin/sink_host.ts";
import type { Collections } from "../../publish/source_states.ts";
import { isSummarized, type LiveObject, ownerLabel, summarizeDesired } from "./objects.ts";
import type { Plan } from "./plan.ts";
import { RecoveryDelays } from "./recovery_delays.ts";
import { OwnerScopes } from "./scopes.ts";
import { type Outcome, type Review, Steps, type StepsInput } from "./steps.ts";
import { Writer } from "./writer.ts";
import { planInSlices } from "./sliced_plan.ts";
import { StepRunner } from "./step_runner.ts";
import type { GrantsOf } from "./confinement.ts";
import type { BlockedObject } from "../../model/blocks.ts";
import { type DesiredState, type OwnerPlan, Planner, type PlannerOptions } from "./planner.ts";
import { serviceRangesOf } from "./service_ranges.ts";
import { needsServiceRanges } from "../../snapshot/grants/mesh_network.ts";
import { namespaceOf } from "../../model/resource.ts";

export interface ReconcilerOptions<State> extends PlannerOptions {
  readonly log: Logger;
  readonly namespaces: NamespaceRecord;
  readonly review: (plan: Plan, state: State) => Review;
  /** Awaited before the result of a review is reported or carried out. */
  readonly saveReview?: (review: Review) => Promise<void>;
  readonly describeHold: StepsInput["describeHold"];
  readonly sourceOf?: StepsInput["sourceOf"];
  /** Returns undefined if no source of this state has restrictions. */
  readonly grantsIn?: (state: State) => GrantsOf | undefined;
  /** Called after each plan. The result is awaited before each request that carries it out. */
  readonly fence?: () => () => Promise<void>;
  /** Called again for the same state whenever the cluster has changed. */
  readonly onOutcome: (state: State, outcome: Outcome, tolerated: readonly BlockedObject[]) => void;
}

/** How long a large sync continues after a newer state has arrived, in milliseconds. */
const SUPERSEDE_AFTER = 1000;

/** The interval at which problems that no event reports are checked again, in milliseconds. */
const RECHECK_INTERVAL = 2500;

/** The same for what may last: an optional permission, or a host that another owner has. */
const OPTIONAL_RECHECK_INTERVAL = 10_000;

/** Resources that are converted without yielding to the event loop. */
const SLICE = 200;

export class Reconciler<State extends DesiredState> {
  readonly #options: ReconcilerOptions<State>;
  readonly #scopes: OwnerScopes;
  readonly #runner: StepRunner;
  readonly #planner: Planner;
  readonly #delays: RecoveryDelays;
  #state: State | undefined;
  #dependsOn: OwnerPlan["dependsOn"] | undefined;
  /** Aborted when there may be work. */
  #idle = new AbortController();
  readonly #onChange = (live: LiveObject): void => {
    if (this.#dependsOn!(live)) this.wake();
  };

  constructor(options: ReconcilerOptions<State>) {
    this.#options = options;
    this.#scopes = new OwnerScopes(options.cluster, options.owner, options.namespaces);
    this.#runner = new StepRunner(options.cluster.clock, options.log, () => this.wake());
    this.#planner = new Planner(options, this.#runner);
    this.#delays = new RecoveryDelays(options.cluster.objects, ownerLabel(options.owner));
  }

  set(state: State): void {
    this.#state = state;
    this.wake();
  }

  wake(): void {
    this.#idle.abort(null);
  }

  /** Runs until it rejects: with the signal's reason, on an outage, or with the fence's error. */
  async run(signal: AbortSignal): Promise<never> {
    const { cluster } = this.#options;
    using _ = { [Symbol.dispose]: () => cluster.readers.delete(this.#onChange) };
    signal.addEventListener("abort", () => this.wake(), { once: true });
    while (true) {
      signal.throwIfAborted();
      this.#idle = new AbortController();
      const next = this.#state === undefined
        ? Infinity
        : await this.#reconcile(this.#state, signal);
      const delay = Math.min(Math.max(0, next - cluster.clock.now()), 3_600_000);
      await cluster.clock.sleep(delay, this.#idle.signal);
    }
  }

  /** Works on one state until nothing more can be done now. Returns the time to continue. */
  async #reconcile(state: State, signal: AbortSignal): Promise<number> {
    const { cluster, owner, fence, onOutcome, mayWrite, describeHold, sourceOf } = this.#options;
    const { saveReview } = this.#options;
    const { clock } = cluster;
    const progress = this.#runner;
    // A step that fails is not tried again in this call, so that the call ends with an outcome.
    const time = clock.now();
    await this.#summarize(state.collections, signal);
    if (mayWrite !== undefined) await this.#scopes.watchAllHosts();
    const grantsOf = this.#options.grantsIn?.(state);
    if (needsServiceRanges(this.#options.settings())) await serviceRangesOf(cluster).follow();
    while (true) {
      const unwatched = await this.#scopes.watch(state.collections, signal);
      if (grantsOf !== undefined) await this.#scopes.watchHolders();
      await this.#scopes.watchOptional(this.#planner.scopesFor(state.collections));
      const planned = await this.#plan(state, grantsOf, signal);
      progress.throwIfFailed();
      const { plan, workloads } = planned;
      this.#scopes.watchServices(plan.hosts, this.#planner.clusterDomain);
      const review = this.#options.review(plan, state);
      const delayOf = this.#delaysIn(plan, state);
      const steps = new Steps({
        plan,
        workloads,
        review,
        unwatched,
        progress,
        describeHold,
        sourceOf,
        delayOf,
        time,
      });
      const ready = steps.ready();
      const batch = ready.length > 0 ? ready : steps.repeats();
      if (review.hold === undefined || batch.length > 0) {
        await this.#scopes.record(workloads.steps.map(({ name }) => namespaceOf(name)));
      }
      if (saveReview !== undefined) await saveReview(review);
      signal.throwIfAborted();
      if (ready.length === 0) onOutcome(state, steps.outcome(), planned.tolerated);
      if (batch.length === 0) {
        const isWaiting = unwatched.length + review.problems.length > 0 ||
          review.hold !== undefined;
        const idle = planned.needsRecheck ? OPTIONAL_RECHECK_INTERVAL : Infinity;
        const due = Math.min(steps.nextDue, delayOf ? cluster.recovery!.end : Infinity);
        return Math.min(due, clock.now() + (isWaiting ? RECHECK_INTERVAL : idle));
      }
      const isSuperseded = () =>
        this.#state !== state && (batch !== ready || clock.now() - time > SUPERSEDE_AFTER);
      const writer = new Writer(cluster, owner, signal, fence?.());
      if (!await progress.run(batch, writer, time, isSuperseded)) return -Infinity;
    }
  }

  /** Returns undefined unless the cluster is recovering from an outage. */
  #delaysIn(plan: Plan, { collections }: State): StepsInput["delayOf"] {
    const { recovery, clock } = this.#options.cluster;
    if (recovery === undefined || clock.now() >= recovery.end) return undefined;
    this.#delays.follow(plan, collections);
    return (change) => this.#delays.causeOf(change);
  }

  #plan(state: State, grantsOf: GrantsOf | undefined, signal: AbortSignal): Promise<OwnerPlan> {
    return planInSlices(this.#options.cluster, () => this.#planSteps(state, grantsOf), signal);
  }

  /** Follows the plan's dependencies in the same turn in which it ends, so that no event is missed. */
  *#planSteps(state: State, grantsOf: GrantsOf | undefined): Generator<void, OwnerPlan> {
    const planned = yield* this.#planner.plan(state, grantsOf);
    this.#dependsOn = planned.dependsOn;
    this.#options.cluster.readers.set(this.#onChange, planned.reads);
    return planned;
  }

  async #summarize(collections: Collections, signal: AbortSignal): Promise<void> {
    const all = collections.values().flatMap((collection) => collection[Symbol.iterator]());
    const fresh = all.filter((resource) => !isSummarized(resource)).toArray();
    for await (const batch of inBatches(fresh, SLICE, this.#options.cluster.clock, signal)) {
      for (const resource of batch) summarizeDesired(resource);
    }
    signal.throwIfAborted();
  }
}
