/**
 * Tells what the cluster would refuse of one owner's objects. It plans the writes as usual, and
 * sends them as dry runs: https://kubernetes.io/docs/reference/using-api/api-concepts/#dry-run
 */
import { forEachConcurrently } from "../../base/util/semaphore.ts";
import { plural } from "../../base/util/text.ts";
import { type BlockedObject, keyOf, type ObjectName } from "../../base/model/blocks.ts";
import { type DryRun, listRefusals, MAX_REFUSALS } from "../../base/model/dry_run.ts";
import { heldCause } from "../../core/safety/guard.ts";
import { primaryForms } from "../../core/safety/primary_forms.ts";
import type { SwitchWeights } from "../../core/safety/switch_weights.ts";
import type { Collections } from "../../core/snapshot/collection.ts";
import { needsServiceRanges } from "../../sources/grants/mesh_network.ts";
import { MAX_IN_FLIGHT } from "../api/client.ts";
import type { GrantsOf } from "./judge/confinement.ts";
import { withClusterMoves } from "./judge/site_moves.ts";
import { withFurtherBlocks } from "./judge/waits.ts";
import { DeletionGuard, describeClusterHold } from "./guard/deletion_guard.ts";
import { blockCauseOf, type ObjectProblem, type SinkProblem } from "./findings.ts";
import { findCancelledKeys } from "./keys/cancelled_keys.ts";
import { isGone, ownerLabel } from "./live/objects.ts";
import { type PodState, ReadyPods } from "./live/ready_pods.ts";
import { type DesiredState, type OwnerPlan, Planner, type PlannerOptions } from "./plan/planner.ts";
import { switchWeightsIn } from "./live/rule_outline.ts";
import { OwnerScopes } from "./live/scopes.ts";
import { serviceRangesOf } from "./live/service_ranges.ts";
import { planInSlices } from "./plan/sliced_plan.ts";
import { noProgress, type StepHistory, type WriteStep } from "./plan/step.ts";
import type { StepRunner } from "./write/step_runner.ts";
import { Steps } from "./write/steps.ts";
import { entryOf } from "./workloads/early_writes.ts";
import { Writer } from "./write/writer.ts";

export interface ClusterDryRunOptions extends PlannerOptions {
  readonly grantsOf?: GrantsOf | undefined;
  /** Whether an object that the state lacks would be removed, and does not come from elsewhere. */
  readonly removes: (object: ObjectName) => boolean;
  /** See `GuardInput.heldFrom`. */
  readonly heldFrom?: number | undefined;
}

export interface PlannedSteps extends OwnerPlan {
  readonly steps: Steps;
}

/** No further write is tested after this many milliseconds, so that the caller gets an answer. */
const TEST_TIME = 5000;

const NO_RECORD = { known: undefined, add: () => Promise.resolve() };

/** Plans as a reconciler does, but without stages, and records nothing in the cluster. */
export class DryPlanner {
  readonly #options: ClusterDryRunOptions;
  readonly #progress: StepHistory;
  readonly #planner: Planner;
  readonly #guard: DeletionGuard;
  readonly #scopes: OwnerScopes;
  #unwatched: readonly SinkProblem[] = [];
  #pods: ReadonlyMap<string, PodState | undefined> = new Map();

  constructor(options: ClusterDryRunOptions, progress: StepHistory & Pick<StepRunner, "storedAs">) {
    const { cluster, owner } = this.#options = options;
    this.#progress = progress;
    this.#planner = new Planner(options, progress);
    this.#guard = new DeletionGuard(owner);
    this.#scopes = new OwnerScopes(cluster, owner, NO_RECORD);
  }

  /** Reads what a plan for these objects depends on. */
  async read(collections: Collections, signal: AbortSignal): Promise<void> {
    const { cluster, grantsOf, mayWrite, settings } = this.#options;
    const scopes = this.#scopes;
    if (mayWrite !== undefined) await scopes.watchAllHosts();
    if (needsServiceRanges(settings())) await serviceRangesOf(cluster).follow();
    this.#unwatched = await scopes.watch(collections, signal);
    if (grantsOf !== undefined) await scopes.watchHolders();
    await scopes.watchOptional(this.#planner.scopesFor(collections));
    await scopes.watchServices(collections, this.#planner.clusterDomain);
    const services = this.#planner.servicesToFollow(collections, grantsOf);
    using pods = new ReadyPods(cluster);
    await pods.follow(services, signal);
    this.#pods = new Map(Array.from(services, (service) => [service, pods.get(service)]));
  }

  async plan(state: DesiredState, signal: AbortSignal): Promise<PlannedSteps> {
    const { cluster, grantsOf, settings, removes, heldFrom } = this.#options;
    const start = () => this.#planner.plan({ ...state, pods: this.#pods }, grantsOf);
    const planned = await planInSlices(cluster, start, signal);
    const { plan, workloads } = planned;
    const time = cluster.clock.now();
    const removable = plan.orphans.filter(removes);
    const hold = this.#guard.check({
      plan: { ...plan, orphans: removable },
      owned: plan.owned,
      passedEarlierGuard: () => false,
      limit: settings().push.guard,
      isUnproven: false,
      heldFrom,
      now: time,
    });
    const steps = new Steps({
      ...{ plan, workloads, time, unwatched: this.#unwatched, progress: this.#progress },
      review: { hold, removable, problems: [] },
      describeHold: (one) => heldCause({ id: one.id, message: describeClusterHold(one) }),
    });
    return { ...planned, steps };
  }

  /** Returns the blocks of a plan, with what other people's objects do to the owner's. */
  judge(
    desired: Collections,
    { plan, steps, clashes, moves }: PlannedSteps,
    rejected: readonly BlockedObject[] = [],
  ): { readonly blocked: readonly BlockedObject[]; readonly warnings: readonly ObjectProblem[] } {
    const { owner, cluster: { objects } } = this.#options;
    const { blocked: plaintext, warnings } = findCancelledKeys({
      desired,
      label: ownerLabel(owner),
      objects,
      clusterDomain: this.#planner.clusterDomain,
      refused: plan.refused,
    });
    const ofMoves = moves.flatMap(({ block }) => block ?? []);
    // A hold is reported as a whole. A deferred step may only be waiting for the ready ones.
    const isSettled = steps.ready().length === 0;
    const blocked = [...steps.outcome().blocked, ...rejected]
      .filter(({ code }) => code !== "held" && (isSettled || code !== "deferred"));
    const all = withFurtherBlocks(blocked, [...plaintext, ...clashes, ...ofMoves]);
    return {
      blocked: withClusterMoves(all, { owner, desired, objects }),
      warnings: [...warnings, ...moves.flatMap(({ warning }) => warning ?? [])],
    };
  }
}

export async function dryRunInCluster(
  options: ClusterDryRunOptions,
  state: DesiredState,
  signal: AbortSignal,
): Promise<DryRun> {
  const planner = new DryPlanner(options, { ...noProgress(), storedAs: new WeakMap() });
  await planner.read(state.collections, signal);
  const planned = await planner.plan(state, signal);
  const writes = writesOf(planned);

  // An object that the cluster has with any of the edge's choices of a primary is no change.
  let pending = keysOf(writes);
  for (const collections of primaryForms(state.collections, (name) => liveWeights(options, name))) {
    const other = await planner.plan({ ...state, collections }, signal);
    pending = pending.intersection(keysOf(writesOf(other)));
    if (pending.size === 0) break;
  }

  const { rejected, untested } = await testWrites(options, writes, signal);
  const { blocked, warnings } = planner.judge(state.collections, planned, rejected);
  const cancelled = warnings.slice(0, MAX_REFUSALS)
    .map(({ subject, message, hint }) => ({ name: subject, reason: message, remedy: hint }));
  const verdict = planned.steps.outcome().hold?.verdict;
  return {
    ...listRefusals(blocked),
    held: verdict && { removed: verdict.removed, of: verdict.of },
    pending: pending.size,
    ...(cancelled.length > 0 && { cancelled }),
    untested: untested === 0
      ? undefined
      : `the API server has not judged ${untested} of ${plural(writes.length, "write")}`,
  };
}

function writesOf({ steps }: PlannedSteps): WriteStep[] {
  return steps.ready().filter(({ resource, endpoints }) => resource && !endpoints);
}

async function testWrites(
  { cluster, owner }: ClusterDryRunOptions,
  writes: readonly WriteStep[],
  signal: AbortSignal,
): Promise<{ readonly rejected: readonly BlockedObject[]; readonly untested: number }> {
  const writer = new Writer(cluster, owner, signal, undefined);
  const deadline = cluster.clock.now() + TEST_TIME;
  const rejected: BlockedObject[] = [];
  let passed = 0;
  await forEachConcurrently(writes, MAX_IN_FLIGHT, async (step) => {
    const { kind, name, resource, live } = step;
    if (cluster.clock.now() > deadline || (live !== undefined && isGone(live))) return;
    const result = await writer.write({ kind, name, resource: resource!, live, isDryRun: true });
    if (result === "tested") passed++;
    else if (result !== undefined && "problem" in result && result.type !== "slow") {
      rejected.push({ ...subjectOf(step), ...blockCauseOf(result.problem) });
    }
  });
  return { rejected, untested: writes.length - passed - rejected.length };
}

function liveWeights({ cluster }: ClusterDryRunOptions, route: string): SwitchWeights {
  const spec = cluster.objects.get("VirtualService", route)?.spec;
  return switchWeightsIn(spec ? JSON.parse(spec) : {});
}

function keysOf(writes: readonly WriteStep[]): Set<string> {
  return new Set(writes.map(subjectOf).map(keyOf));
}

/** A generated WorkloadEntry stands for its ServiceEntry. */
function subjectOf(step: WriteStep): ObjectName {
  return step.parent === undefined ? { kind: step.kind, name: step.name } : entryOf(step);
}
