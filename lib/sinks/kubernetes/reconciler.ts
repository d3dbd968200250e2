/** Keeps the objects of one owner equal to its desired state. */
import { inBatches } from "../../base/slices.ts";
import type { Logger } from "../../log/log.ts";
import { shortHostDomain } from "../../model/full_host.ts";
import type { Settings } from "../../model/settings.ts";
import type { NamespaceRecord } from "../../plugin/sink_host.ts";
import type { Collections } from "../../publish/source_states.ts";
import { SERVICE } from "./api/resources.ts";
import type { Cluster } from "./cluster.ts";
import { isSummarized, ownerLabel, summarizeDesired } from "./objects.ts";
import { type Plan, plan, type PlanInput } from "./plan.ts";
import { OwnerScopes } from "./scopes.ts";
import { type Outcome, type Review, type Step, Steps, type StepsInput } from "./steps.ts";
import { Writer } from "./writer.ts";
import { StepRunner } from "./step_runner.ts";
import { entriesToShape, scopesToShape, Shapes } from "./workloads/shapes.ts";
import type { Resource } from "../../model/resource.ts";
import { SERVICE_ENTRY } from "../../snapshot/instances.ts";
import { confine, type GrantsOf } from "./confinement.ts";
import type { BlockedObject } from "../../model/blocks.ts";
import { surroundingsIn } from "./cluster_holders.ts";

export interface ReconcilerOptions<State> extends Pick<PlanInput, "owner" | "mayWrite"> {
  readonly cluster: Cluster;
  readonly log: Logger;
  readonly namespaces: NamespaceRecord;
  readonly settings: () => Pick<Settings, "defaults">;
  readonly review: (plan: Plan, state: State) => Review;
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

export class Reconciler<
  State extends Pick<PlanInput, "refused"> & { readonly collections: Collections },
> {
  readonly #options: ReconcilerOptions<State>;
  readonly #scopes: OwnerScopes;
  readonly #runner: StepRunner;
  readonly #shapes = new Shapes();
  #hasShapes = false;
  #tolerated: readonly BlockedObject[] = [];
  #hasRefusals = false;
  #state: State | undefined;
  #hosts: ReadonlySet<string> = new Set();
  /** Aborted when there may be work. */
  #idle = new AbortController();

  constructor(options: ReconcilerOptions<State>) {
    this.#options = options;
    this.#scopes = new OwnerScopes(options.cluster, options.owner, options.namespaces);
    this.#runner = new StepRunner(options.cluster.clock, options.log, () => this.wake());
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
    const { cluster, owner } = this.#options;
    const label = ownerLabel(owner);
    using _ = cluster.subscribe(({ kind, name, owner, hosts, selector, rule }) => {
      const isRelevant = owner === label || kind === SERVICE ||
        (this.#hasShapes && (selector ?? rule) !== undefined) ||
        this.#state?.collections.get(kind)?.get(name) !== undefined ||
        hosts.some((host) => this.#hosts.has(host));
      if (isRelevant) this.wake();
    });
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
    const { clock } = cluster;
    const progress = this.#runner;
    // A step that fails is not tried again in this call, so that the call ends with an outcome.
    const time = clock.now();
    await this.#summarize(state.collections, signal);
    if (mayWrite !== undefined) await this.#scopes.watchAllHosts();
    const grantsOf = this.#options.grantsIn?.(state);
    while (true) {
      const unwatched = await this.#scopes.watch(state.collections, signal);
      if (grantsOf !== undefined) await this.#scopes.watchHolders();
      const toShape = entriesToShape(state.collections, cluster.objects, owner);
      this.#hasShapes = toShape.size > 0;
      await this.#scopes.watchOptional(scopesToShape(toShape));
      progress.throwIfFailed();
      const { plan, workloads } = this.#plan(state, toShape, grantsOf);
      const review = this.#options.review(plan, state);
      const steps = new Steps({
        plan,
        workloads,
        review,
        unwatched,
        progress,
        describeHold,
        sourceOf,
        time,
      });
      const ready = steps.ready();
      const batch = ready.length > 0 ? ready : steps.repeats();
      if (review.hold === undefined || batch.length > 0) await this.#scopes.record();
      signal.throwIfAborted();
      if (ready.length === 0) onOutcome(state, steps.outcome(), this.#tolerated);
      if (batch.length === 0) {
        const isWaiting = unwatched.length + review.problems.length > 0 ||
          review.hold !== undefined;
        const idle = workloads.problems.length > 0 || this.#hasRefusals
          ? OPTIONAL_RECHECK_INTERVAL
          : Infinity;
        return Math.min(steps.nextDue, clock.now() + (isWaiting ? RECHECK_INTERVAL : idle));
      }
      const isSuperseded = () =>
        this.#state !== state && (batch !== ready || clock.now() - time > SUPERSEDE_AFTER);
      const writer = new Writer(cluster, owner, signal, fence?.());
      if (!await progress.run(batch, writer, time, isSuperseded)) return -Infinity;
    }
  }

  async #summarize(collections: Collections, signal: AbortSignal): Promise<void> {
    const all = collections.values().flatMap((collection) => collection[Symbol.iterator]());
    const fresh = all.filter((resource) => !isSummarized(resource)).toArray();
    for await (const batch of inBatches(fresh, SLICE, this.#options.cluster.clock, signal)) {
      for (const resource of batch) summarizeDesired(resource);
    }
    signal.throwIfAborted();
  }

  #plan(
    { collections: desired, refused }: State,
    toShape: ReadonlySet<string>,
    grantsOf: GrantsOf | undefined,
  ): Required<Pick<StepsInput, "plan" | "workloads">> {
    const { cluster, owner, mayWrite, settings } = this.#options;
    const serviceDomains = ["svc.cluster.local", shortHostDomain(settings().defaults)];
    const asSent: PlanInput = {
      owner,
      desired,
      refused,
      mayWrite,
      serviceDomains,
      objects: cluster.objects,
      isWatched: (scope) => cluster.isWatched(scope),
      storedAs: this.#runner.storedAs,
    };
    const confinement = grantsOf && confine(
      asSent,
      grantsOf,
      surroundingsIn(cluster, owner, serviceDomains[1]!),
      (object) => this.#runner.retries.hasObjectFailed(object),
    );
    this.#tolerated = confinement?.tolerated ?? [];
    this.#hasRefusals = (confinement?.refused.size ?? 0) > (refused?.size ?? 0);
    const input = { ...asSent, ...confinement };
    const problemOf = (step: Step) => this.#runner.retries.problemOf(step);
    const shaped = this.#shapes.shape(toShape, { ...input, problemOf });
    const result = plan({ ...input, desired: shaped.desired });
    const inlineOf = (planned: Resource) =>
      shaped.desired.get(SERVICE_ENTRY)?.get(planned.name) === planned
        ? desired.get(SERVICE_ENTRY)!.get(planned.name)!
        : planned;
    this.#hosts = result.hosts;
    this.#scopes.watchServices(result.hosts, serviceDomains);
    return { plan: result, workloads: { ...shaped, inlineOf } };
  }
}
