/** Keeps the objects of one owner equal to its desired state. */
import { forEachConcurrently } from "../../base/semaphore.ts";
import { inBatches } from "../../base/slices.ts";
import { listFirst } from "../../base/text.ts";
import type { Logger } from "../../log/log.ts";
import { shortHostDomain } from "../../model/full_host.ts";
import type { Resource } from "../../model/resource.ts";
import type { Settings } from "../../model/settings.ts";
import type { NamespaceRecord } from "../../plugin/sink_host.ts";
import type { Collections } from "../../publish/source_states.ts";
import { MAX_IN_FLIGHT } from "./api/client.ts";
import { SERVICE } from "./api/resources.ts";
import type { Cluster } from "./cluster.ts";
import {
  isSummarized,
  keyOf,
  type LiveObject,
  ownerLabel,
  summarizeDesired,
  VERSION_KEY,
} from "./objects.ts";
import { type Plan, plan, type PlanInput } from "./plan.ts";
import { Retries } from "./retries.ts";
import { OwnerScopes } from "./scopes.ts";
import { type Outcome, type Review, type Step, Steps } from "./steps.ts";
import { Writer } from "./writer.ts";

export interface ReconcilerOptions<State> extends Pick<PlanInput, "owner" | "mayWrite"> {
  readonly cluster: Cluster;
  readonly log: Logger;
  readonly namespaces: NamespaceRecord;
  readonly settings: () => Pick<Settings, "defaults">;
  readonly review: (plan: Plan, state: State) => Review;
  /** Called after each plan. The result is awaited before each request that carries it out. */
  readonly fence?: () => () => Promise<void>;
  /** Called again for the same state whenever the cluster has changed. */
  readonly onOutcome: (state: State, outcome: Outcome) => void;
}

/** How long a large sync continues after a newer state has arrived, in milliseconds. */
const SUPERSEDE_AFTER = 1000;

/** The interval at which problems that no event reports are checked again, in milliseconds. */
const RECHECK_INTERVAL = 2500;

/** The objects that a log line names. */
const MAX_LOGGED = 5;

/** Resources that are converted without yielding to the event loop. */
const SLICE = 200;

export class Reconciler<State extends { readonly collections: Collections }> {
  readonly #options: ReconcilerOptions<State>;
  readonly #scopes: OwnerScopes;
  readonly #retries = new Retries();
  readonly #storedAs = new WeakMap<Resource, LiveObject>();
  #state: State | undefined;
  #hosts: ReadonlySet<string> = new Set();
  /** Aborted when there may be work. */
  #idle = new AbortController();

  constructor(options: ReconcilerOptions<State>) {
    this.#options = options;
    this.#scopes = new OwnerScopes(options.cluster, options.owner, options.namespaces);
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
    using _ = cluster.subscribe(({ kind, name, owner, hosts }) => {
      const isRelevant = owner === label || kind === SERVICE ||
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
    const { cluster: { clock }, review, onOutcome, mayWrite } = this.#options;
    const startedAt = clock.now();
    const isSuperseded = () => this.#state !== state && clock.now() - startedAt > SUPERSEDE_AFTER;
    await this.#summarize(state.collections, signal);
    if (mayWrite !== undefined) await this.#scopes.watchAllHosts();
    while (true) {
      const blocked = await this.#scopes.watch(state.collections, signal);
      const plan = this.#plan(state.collections);
      const reviewed = review(plan, state);
      if (reviewed.hold === undefined) await this.#scopes.record();
      const steps = new Steps(plan, reviewed, blocked, this.#retries);
      // A step that fails is not tried again in this call, so that the call ends with an outcome.
      const batch = steps.due(startedAt);
      if (batch.length > 0) {
        if (await this.#execute(batch, startedAt, isSuperseded, signal)) continue;
        return -Infinity;
      }
      signal.throwIfAborted();
      onOutcome(state, steps.outcome());
      const isWaiting = blocked.length + reviewed.problems.length > 0 ||
        reviewed.hold !== undefined;
      return Math.min(steps.nextDue, isWaiting ? clock.now() + RECHECK_INTERVAL : Infinity);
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

  #plan(desired: Collections): Plan {
    const { cluster, owner, mayWrite, settings } = this.#options;
    const serviceDomains = ["svc.cluster.local", shortHostDomain(settings().defaults)];
    const result = plan({
      ...{ owner, desired, mayWrite, serviceDomains },
      objects: cluster.objects,
      isWatched: (scope) => cluster.isWatched(scope),
      storedAs: this.#storedAs,
    });
    this.#hosts = result.hosts;
    this.#scopes.watchServices(result.hosts, serviceDomains);
    return result;
  }

  /** Resolves with false if it left steps out because the state is superseded. */
  async #execute(
    batch: readonly Step[],
    startedAt: number,
    isSuperseded: () => boolean,
    signal: AbortSignal,
  ): Promise<boolean> {
    const { cluster, owner, fence } = this.#options;
    const writer = new Writer(cluster, owner, signal, fence?.());
    let [started, isComplete] = [0, true];
    const done: Step[] = [];
    await forEachConcurrently(batch, MAX_IN_FLIGHT, async (step) => {
      // Small batches always finish, or constant edits on a slow link would starve the later phases.
      isComplete &&= started++ < MAX_IN_FLIGHT || !isSuperseded();
      if (!isComplete || this.#retries.dueAt(step) > startedAt) return; // its scope may have failed
      const result = await (step.write ? writer.write(step.write) : writer.delete(step.live));
      const isStored = typeof result === "object" && "uid" in result;
      if (isStored || result === "deleted") done.push(step);
      if (isStored) this.#storedAs.set(step.write!.resource, result);
      const failure = isStored || result === "deleted" ? undefined : result;
      this.#retries.record(step, failure, cluster.clock.now());
    }).finally(() => this.#log(done));
    return isComplete;
  }

  #log(done: readonly Step[]): void {
    for (const [action, steps] of Map.groupBy(done, describe)) {
      const fields = { count: steps.length, objects: listFirst(steps.map(keyOf), MAX_LOGGED) };
      this.#options.log.info(action, fields);
    }
  }
}

function describe(step: Step): string {
  const { verb, write } = step;
  if (!step.write && step.live.finalizers.length > 0) {
    return "requested a deletion that waits for finalizers";
  }
  const isDrift = write && write.live?.annotations[VERSION_KEY] === write.resource.version;
  return isDrift && verb === "update" ? "undid drift in the cluster" : `${verb}d in the cluster`;
}
