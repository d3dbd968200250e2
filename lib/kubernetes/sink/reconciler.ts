/**
 * The loop that keeps one owner's objects in the cluster equal to the wanted ones. It plans the
 * difference, sends the next batch of writes, and starts over whenever either side changes.
 */
import { inBatches } from "../../base/util/slices.ts";
import type { Logger } from "../../base/log/log.ts";
import type { NamespaceRecord } from "../../core/plugin/sink_host.ts";
import { isSummarized, type LiveObject, ownerLabel, summarizeDesired } from "./live/objects.ts";
import type { ClusterPlan } from "./plan/plan.ts";
import { withInterimWeights } from "./order/interim_weights.ts";
import { RecoveryDelays } from "./order/recovery_delays.ts";
import { OwnerScopes } from "./live/scopes.ts";
import { type ReconcileOutcome, Steps } from "./write/steps.ts";
import type { Review, StepsInput } from "./order/steps_input.ts";
import { Writer } from "./write/writer.ts";
import { planInSlices } from "./plan/sliced_plan.ts";
import { StepRunner } from "./write/step_runner.ts";
import { withClusterMoves, withoutMoving } from "./judge/site_moves.ts";
import type { GrantsOf } from "./judge/confinement.ts";
import {
  type BlockedObject,
  isFault,
  isUnconfirmed,
  keyOf,
  type ObjectName,
} from "../../base/model/blocks.ts";
import {
  type DesiredState,
  moveGrants,
  type OwnerPlan,
  Planner,
  type PlannerOptions,
} from "./plan/planner.ts";
import { serviceRangesOf } from "./live/service_ranges.ts";
import { needsServiceRanges } from "../../sources/grants/mesh_network.ts";
import { stagePauseOf } from "../../base/model/settings.ts";
import { PolicyUnions } from "./order/policy_order.ts";
import { stageGrantsOf } from "./stages/stage_grants.ts";
import { StagedWork } from "./stages/staged_work.ts";
import { type GuardInput, RouteGuard } from "./order/route_guard.ts";
import { withStaleMarks } from "./order/stale_endpoints.ts";
import { findBrokenForeignRoutes } from "./order/foreign_routes.ts";
import { asAltered } from "./keys/findings.ts";
import { isServiceClash } from "./findings.ts";
import { withFurtherBlocks } from "./judge/waits.ts";
import { type AmbientProbe, ambientProbeOf, MAY_NOT_LEAD } from "./ambient/probe.ts";
import { SERVICE_ENTRY } from "../../core/snapshot/instances.ts";
import { RivalWatch } from "./keys/rival_watch.ts";
import { type Followed, MoveFollower } from "./write/move_follower.ts";
import { ReadyPods } from "./live/ready_pods.ts";
import { namespaceOf, type Resource } from "../../base/model/resource.ts";
import type { Collections } from "../../core/snapshot/collection.ts";

export interface ReconcilerOptions<State> extends PlannerOptions {
  readonly log: Logger;
  readonly namespaces: NamespaceRecord;
  readonly review: (plan: ClusterPlan, state: State) => Review;
  /** Awaited before the result of a review is reported or carried out. */
  readonly saveReview?: (review: Review) => Promise<void>;
  readonly describeHold: StepsInput["describeHold"];
  readonly sourceOf?: StepsInput["sourceOf"];
  readonly forfeits?: GuardInput["forfeits"];
  /** Returns undefined if no source of this state has restrictions. */
  readonly grantsIn?: (state: State) => GrantsOf | undefined;
  /**
   * Called after each plan. The check that it returns runs before each request of that plan, and
   * rejects if the owner may no longer write.
   */
  readonly fence?: () => () => Promise<void>;
  /** Called again for the same state whenever the cluster has changed. */
  readonly onOutcome: (
    state: State,
    outcome: ReconcileOutcome,
    tolerated: readonly BlockedObject[],
  ) => void;
}

/** How long a large sync continues after a newer state has arrived, in milliseconds. */
const SUPERSEDE_AFTER = 1000;

/** The interval at which problems that no event reports are checked again, in milliseconds. */
const RECHECK_INTERVAL = 2500;

/** The interval for problems that may last: a missing optional permission, or a taken host. */
const OPTIONAL_RECHECK_INTERVAL = 10_000;

/** Resources that are converted without yielding to the event loop. */
const SLICE = 200;

export class Reconciler<State extends DesiredState> {
  readonly #options: ReconcilerOptions<State>;
  readonly #scopes: OwnerScopes;
  readonly #runner: StepRunner;
  readonly #planner: Planner;
  readonly #delays: RecoveryDelays;
  readonly #stages: StagedWork;
  readonly #routes: RouteGuard;
  readonly #rivals: RivalWatch;
  readonly #ambient: AmbientProbe;
  readonly #pods: ReadyPods;
  readonly #blockedMoves: MoveFollower;
  /** By name, the version of each moving entry for which istiod was tested for ambient mode. */
  #probed: ReadonlyMap<string, Resource> = new Map();
  readonly #onAnswer = (): void => this.wake();
  readonly #unions = new PolicyUnions();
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
    this.#stages = new StagedWork(options.cluster, this.#runner, () => this.#pause);
    this.#routes = new RouteGuard(options.cluster, this.#runner, () => this.wake());
    this.#rivals = new RivalWatch(options.cluster, options.owner, () => this.wake());
    this.#ambient = ambientProbeOf(options.cluster);
    this.#pods = new ReadyPods(options.cluster, () => this.wake());
    this.#blockedMoves = new MoveFollower(
      options.cluster,
      options.owner,
      options.log,
      () => this.wake(),
    );
  }

  /** See {@link StagedWork.failsCalls}. */
  get failsCalls(): boolean {
    return this.#stages.failsCalls;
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
    using _routes = this.#routes;
    using _rivals = this.#rivals;
    using _pods = this.#pods;
    using _moves = this.#blockedMoves;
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

  /**
   * Plans and sends one batch of requests after another, until nothing more can be done for this
   * state now. Returns the time at which to call it again.
   */
  async #reconcile(state: State, signal: AbortSignal): Promise<number> {
    const { cluster, owner, fence, mayWrite, describeHold, sourceOf } = this.#options;
    const { saveReview } = this.#options;
    const { clock } = cluster;
    const progress = this.#runner;
    // A request that fails is not retried in this call, so that the call ends with an outcome.
    const time = clock.now();
    await this.#summarize(state.collections, signal);
    if (mayWrite !== undefined) await this.#scopes.watchAllHosts();
    const grantsOf = this.#options.grantsIn?.(state);
    const stageGrants = grantsOf && stageGrantsOf(grantsOf);
    if (needsServiceRanges(this.#options.settings())) await serviceRangesOf(cluster).follow();
    while (true) {
      const unwatched = await this.#scopes.watch(state.collections, signal);
      if (grantsOf !== undefined) await this.#scopes.watchHolders();
      await this.#scopes.watchOptional(this.#planner.scopesFor(state.collections));
      await this.#scopes.watchServices(state.collections, this.#planner.clusterDomain);
      await this.#pods.follow(this.#planner.servicesToFollow(state.collections, grantsOf), signal);
      const stagedGoals = this.#stages.goals;
      const recoversAt = this.#recoversAt;
      const desired = recoversAt === undefined
        ? state.collections
        : withInterimWeights(state.collections, cluster.objects);
      const goal = { ...state, collections: desired, stagedGoals };
      const planned = await this.#plan(goal, grantsOf, signal);
      progress.throwIfFailed();
      const review = this.#options.review(planned.plan, state);
      const delayOf = recoversAt === undefined ? undefined : this.#delaysIn(planned.plan, state);
      const common = { unwatched, progress, describeHold, sourceOf, time };
      const isWithdrawn = (object: ObjectName) => state.isWithdrawn?.(object) === true;
      const work = await this.#stages.workFor({
        desired: planned.adapted,
        planned,
        review,
        time,
        hasFailed: (step) => progress.retries.hasFailed(step),
        recoversAt,
        isWithdrawn,
        plan: (collections) =>
          this.#plan({ ...state, collections, isStage: true }, stageGrants, signal, planned),
        stepsOf: ({ plan, workloads }, review, causeOf) =>
          new Steps({
            ...common,
            plan,
            workloads,
            review,
            delayOf: (change) => causeOf(change) ?? delayOf?.(change),
          }),
      }, signal);
      if (work === undefined) continue;
      const evicted = new Set(planned.confinement?.evicted.map(keyOf));
      const { batch, isFresh, ...guarded } = this.#routes.choose(work, {
        planned,
        pause: this.#pause,
        forfeits: this.#options.forfeits,
        isWithdrawn: (object) => isWithdrawn(object) || evicted.has(keyOf(object)),
      });
      if (review.hold === undefined || batch.length > 0) {
        await this.#scopes.record(planned.workloads.steps.map(({ name }) => namespaceOf(name)));
      }
      if (saveReview !== undefined) await saveReview(review);
      signal.throwIfAborted();
      let { needsRecheck } = planned;
      if (!isFresh) {
        const outcome = work.outcome();
        const blocked = withStaleMarks([...guarded.blocked, ...outcome.blocked], planned);
        const moves = await this.#followBlockedMoves(blocked, grantsOf, signal);
        signal.throwIfAborted();
        const dependsOnOthers = this.#report(state, planned, { ...outcome, blocked }, moves);
        needsRecheck ||= dependsOnOthers || moves.needsRecheck;
      }
      if (batch.length === 0) {
        const isWaiting = unwatched.length + review.problems.length > 0 ||
          review.hold !== undefined;
        const idle = needsRecheck ? OPTIONAL_RECHECK_INTERVAL : Infinity;
        const due = Math.min(work.nextDue, recoversAt ?? Infinity);
        return Math.min(due, guarded.due, clock.now() + (isWaiting ? RECHECK_INTERVAL : idle));
      }
      const isSuperseded = () =>
        this.#state !== state && (!isFresh || clock.now() - time > SUPERSEDE_AFTER);
      const requests = this.#unions.widen(batch, [planned.plan.writes, review.removable])
        .map(planned.awaitingWaypoint);
      const writer = new Writer(cluster, owner, signal, fence?.(), guarded.isOutdated);
      if (!await progress.run(requests, writer, time, isSuperseded)) return -Infinity;
    }
  }

  /** A blocked entry stays as the cluster has it, but its pods can still crash or return. */
  #followBlockedMoves(
    blocked: readonly BlockedObject[],
    grantsOf: GrantsOf | undefined,
    signal: AbortSignal,
  ): Promise<Followed> {
    const { cluster, owner, fence } = this.#options;
    const { clusterDomain } = this.#planner;
    const keys = new Set(blocked.filter((one) => isFault(one) && !isUnconfirmed(one)).map(keyOf));
    return this.#blockedMoves.follow({
      clusterDomain,
      mayMove: moveGrants(grantsOf, clusterDomain),
      isUnattended: (key) => keys.has(key),
      writer: () => Promise.resolve(new Writer(cluster, owner, signal, fence?.())),
    }, signal);
  }

  /**
   * Adds what other people's objects do to the owner's, and reports the outcome. Returns whether it
   * depends on objects that wake no plan.
   */
  #report(state: State, planned: OwnerPlan, outcome: ReconcileOutcome, moves: Followed): boolean {
    const { cluster, owner, onOutcome } = this.#options;
    const { clusterDomain } = this.#planner;
    const broken = findBrokenForeignRoutes(planned.plan.owned, {
      objects: cluster.objects,
      clusterDomain,
      isWatched: (scope) => cluster.isWatched(scope),
    });
    const cancelled = this.#rivals.check(planned.adapted, planned.plan, clusterDomain);
    const further = [...cancelled.blocked, ...planned.clashes, ...this.#blocksOfMoves(planned)];
    const blocked = withFurtherBlocks(outcome.blocked, further);
    const notices = [...planned.moves.flatMap((one) => one.warning ?? []), ...moves.warnings];
    const lastNotices = new Map(notices.map((one) => [one.subject, one])).values();
    const warnings = [...cancelled.warnings, ...lastNotices];
    const problems = [...outcome.problems, ...broken, ...warnings, ...moves.failures];
    const clashing = new Set(planned.clashes.map(({ name }) => name));
    const granted = outcome.problems.filter(isServiceClash)
      .filter(({ subject }) => !clashing.has(subject));
    const tolerated = [...planned.tolerated, ...[...warnings, ...granted].map(asAltered)];
    const view = { owner, desired: state.collections, objects: cluster.objects };
    const reported = withClusterMoves(blocked, view);
    onOutcome(
      state,
      { ...outcome, blocked: reported, problems: withoutMoving(problems, reported) },
      tolerated,
    );
    return broken.length > 0 ||
      blocked.some(({ staleEndpoints, awaitsTls }) => staleEndpoints || awaitsTls);
  }

  /** The mesh is tested once for each move, because a test delays the answer to a push. */
  #blocksOfMoves({ moves }: OwnerPlan): BlockedObject[] {
    const known = this.#probed;
    this.#probed = new Map(moves.map(({ entry }) => [entry.name, known.get(entry.name) ?? entry]));
    return moves.flatMap(({ entry: { name }, block, ambientBlock }) => {
      if (block !== undefined || ambientBlock === undefined) return block ?? [];
      if (this.#ambient.isAmbient) return ambientBlock;
      const cause = this.#ambient.ask(this.#probed.get(name)!, this.#onAnswer, this.#options.log);
      // This block only reports, so it is not worth the wait for an election after each restart.
      return cause && cause !== MAY_NOT_LEAD ? { ...ambientBlock, ...cause } : [];
    });
  }

  get #pause(): number {
    return stagePauseOf(this.#options.settings().push);
  }

  /** Undefined unless the cluster is recovering from an outage. */
  get #recoversAt(): number | undefined {
    const { recovery, clock } = this.#options.cluster;
    return recovery !== undefined && clock.now() < recovery.end ? recovery.end : undefined;
  }

  #delaysIn(plan: ClusterPlan, { collections }: State): StepsInput["delayOf"] {
    this.#delays.follow(plan, collections);
    return (change) => this.#delays.causeOf(change);
  }

  /** `goal` is the plan of the wanted state, if this one is for a stage. */
  #plan(
    state: State,
    grantsOf: GrantsOf | undefined,
    signal: AbortSignal,
    goal?: OwnerPlan,
  ): Promise<OwnerPlan> {
    const start = () => this.#planSteps(state, grantsOf, goal);
    return planInSlices(this.#options.cluster, start, signal);
  }

  /**
   * Plans, and subscribes to the objects that it has read in the same turn, so no event is missed.
   */
  *#planSteps(
    state: State,
    grantsOf: GrantsOf | undefined,
    goal: OwnerPlan | undefined,
  ): Generator<void, OwnerPlan> {
    const { isAmbient } = this.#ambient;
    const pods = this.#pods;
    const planned = yield* this.#planner.plan({ ...state, isAmbient, pods }, grantsOf, goal);
    const reads = goal ? planned.reads.union(goal.reads) : planned.reads;
    this.#dependsOn = (live) => planned.dependsOn(live) || goal?.dependsOn(live) === true;
    this.#options.cluster.readers.set(this.#onChange, reads);
    return this.#awaitingProbe(planned, state);
  }

  /** Makes the entries with new TLS wait until it is known whether istiod has ambient mode. */
  #awaitingProbe(planned: OwnerPlan, { collections }: State): OwnerPlan {
    if (planned.unlessAmbient.length === 0) return planned;
    const waits = new Map(planned.plan.waits);
    for (const { name, isServed, routes, rules } of planned.unlessAmbient) {
      const key = keyOf({ kind: SERVICE_ENTRY, name });
      const entry = collections.get(SERVICE_ENTRY)?.get(name);
      if (entry === undefined || waits.has(key)) continue;
      const cause = this.#ambient.ask(entry, this.#onAnswer, this.#options.log);
      if (cause === undefined) continue;
      // A "slow" entry would get no new endpoints, which would delay the switch of a primary.
      waits.set(key, isServed ? { ...cause, code: "deferred" } : cause);
      for (const rule of rules) if (!waits.has(rule)) waits.set(rule, cause);
      for (const route of routes) waits.set(route, { ...cause, waitsFor: key });
    }
    return { ...planned, plan: { ...planned.plan, waits } };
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
