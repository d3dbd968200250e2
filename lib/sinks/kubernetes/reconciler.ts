/** Keeps the objects of one owner equal to its desired state. */
import { forEachConcurrently } from "../../base/semaphore.ts";
import type { Resource } from "../../model/resource.ts";
import type { Settings } from "../../model/settings.ts";
import type { NamespaceRecord } from "../../plugin/sink_host.ts";
import type { Collections } from "../../publish/source_states.ts";
import { MAX_IN_FLIGHT } from "./api/client.ts";
import { SERVICE } from "./api/resources.ts";
import type { Cluster } from "./cluster.ts";
import type { Hold } from "./deletion_guard.ts";
import { type Problem, removalDeferred } from "./findings.ts";
import { isSummarized, type LiveObject, ownerLabel, summarizeDesired } from "./objects.ts";
import { type Plan, plan, type PlanInput, type Write } from "./plan.ts";
import { type Change, Retries } from "./retries.ts";
import { OwnerScopes } from "./scopes.ts";
import { Writer } from "./writer.ts";

/** The state of the cluster after everything possible has been done for one desired state. */
export interface Outcome {
  readonly problems: readonly Problem[];
  readonly hold: Hold | undefined;
  /** The kinds with changes that are held, or that wait for a retry without a known problem. */
  readonly pending: ReadonlySet<string>;
}

/** The decision on what a plan would remove. */
export interface Review {
  readonly hold: Hold | undefined;
  /** The orphans that may be deleted. */
  readonly removable: readonly LiveObject[];
  /** The reasons why the others stay. */
  readonly problems: readonly Problem[];
}

export interface ReconcilerOptions<State> extends Pick<PlanInput, "owner" | "mayWrite"> {
  readonly cluster: Cluster;
  readonly namespaces: NamespaceRecord;
  readonly settings: () => Pick<Settings, "defaults">;
  readonly review: (plan: Plan, state: State) => Review;
  /** Called after each plan. The result is awaited before each request that carries it out. */
  readonly fence?: () => () => Promise<void>;
  /** Called again for the same state whenever the cluster has changed. */
  readonly onOutcome: (state: State, outcome: Outcome) => void;
}

/** A planned change. `write` is absent for a deletion. */
type Step =
  & Change
  & ({ readonly write: Write } | { readonly write?: never; readonly live: LiveObject });

/** Routes are written after the hosts and subsets that they refer to, and deleted before them. */
const ROUTE_KIND = "VirtualService";

/** How long a large sync continues after a newer state has arrived, in milliseconds. */
const SUPERSEDE_AFTER = 1000;

/** The interval at which problems that no event reports are checked again, in milliseconds. */
const RECHECK_INTERVAL = 2500;

/** Resources that are converted without yielding to the event loop. */
const SLICE = 200;

export class Reconciler<State extends { readonly collections: Collections }> {
  readonly #options: ReconcilerOptions<State>;
  readonly #scopes: OwnerScopes;
  readonly #retries = new Retries();
  readonly #storedAs = new WeakMap<Resource, string>();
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
    const { cluster: { clock }, review, onOutcome } = this.#options;
    await this.#summarize(state.collections, signal);
    const deadline = clock.now() + SUPERSEDE_AFTER;
    const isSuperseded = () => this.#state !== state && clock.now() > deadline;
    while (true) {
      const blocked = await this.#scopes.watch(state.collections, signal);
      const plan = this.#plan(state.collections);
      const { hold, removable, problems: kept } = review(plan, state);
      const writes = plan.writes.map(writeStep);
      const unwritten = blocked.some(({ severity }) => severity === "error") ||
        writes.some(({ verb }) => verb === "create");
      // A removed object may have been renamed, so it stays until its replacement exists.
      const { due = [], deferred = [] } = Object.groupBy(
        removable,
        ({ hosts }) =>
          unwritten || hosts.some((host) => plan.unservedHosts.has(host)) ? "deferred" : "due",
      );
      const deletions = [...due, ...plan.displaced].map(deleteStep);
      const batch = hold === undefined ? this.#nextBatch(writes, deletions) : [];
      if (batch.length > 0) {
        if (isSuperseded()) return -Infinity;
        await this.#execute(batch, isSuperseded, signal);
        continue;
      }
      const steps = [...writes, ...deletions];
      const failures = steps.map((step) => hold ? undefined : this.#retries.problemOf(step));
      const pending = [...steps.filter((_, at) => !failures[at]), ...(hold ? plan.orphans : [])];
      const isBrief = !hold && pending.some((one) => "verb" in one && one.verb === "create");
      signal.throwIfAborted();
      onOutcome(state, {
        hold,
        pending: new Set([...pending, ...(isBrief ? deferred : [])].map(({ kind }) => kind)),
        problems: [
          ...blocked,
          ...new Set(failures.filter((one) => one !== undefined)),
          ...plan.problems,
          ...kept,
          ...removalDeferred(hold || isBrief ? [] : deferred, "a new object is not written"),
        ],
      });
      const recheck = blocked.length + kept.length > 0 ? clock.now() + RECHECK_INTERVAL : Infinity;
      if (hold !== undefined) return clock.now() + RECHECK_INTERVAL; // `push.guard` may change
      return steps.reduce((next, step) => Math.min(next, this.#retries.dueAt(step)), recheck);
    }
  }

  async #summarize(collections: Collections, signal: AbortSignal): Promise<void> {
    let count = 0;
    for (const resource of collections.values().flatMap((all) => all[Symbol.iterator]())) {
      if (isSummarized(resource)) continue;
      summarizeDesired(resource);
      if (++count % SLICE === 0) await new Promise((resolve) => setTimeout(resolve, 0));
      signal.throwIfAborted();
    }
  }

  #plan(desired: Collections): Plan {
    const { cluster, owner, mayWrite, settings } = this.#options;
    const serviceDomains = ["svc.cluster.local", settings().defaults.domain];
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

  /** Returns the first phase that has steps which are due. Updates precede a backlog of creates. */
  #nextBatch(writes: readonly Step[], deletions: readonly Step[]): readonly Step[] {
    const now = this.#options.cluster.clock.now();
    const due = (steps: readonly Step[], routes: boolean) =>
      steps.filter((step) =>
        (step.kind === ROUTE_KIND) === routes && this.#retries.dueAt(step) <= now
      );
    const phases = [
      due(writes, false),
      due(writes, true),
      due(deletions, true),
      due(deletions, false),
    ];
    const batch = phases.find(({ length }) => length > 0) ?? [];
    return batch.sort((a, b) => Number(a.verb === "create") - Number(b.verb === "create"));
  }

  async #execute(
    batch: readonly Step[],
    isSuperseded: () => boolean,
    signal: AbortSignal,
  ): Promise<void> {
    const { cluster, owner, fence } = this.#options;
    const writer = new Writer(cluster, owner, signal, fence?.());
    let started = 0;
    await forEachConcurrently(batch, MAX_IN_FLIGHT, async (step) => {
      if (started++ >= MAX_IN_FLIGHT && isSuperseded()) return;
      if (this.#retries.dueAt(step) > cluster.clock.now()) return; // its scope has just failed
      const result = await (step.write ? writer.write(step.write) : writer.delete(step.live));
      const isStored = result !== undefined && "uid" in result;
      if (isStored) this.#storedAs.set(step.write!.resource, result.digest);
      this.#retries.record(step, isStored ? undefined : result, cluster.clock.now());
    });
  }
}

function writeStep(write: Write): Step {
  const { kind, name, resource, live } = write;
  const verb = live === undefined || live.isTerminating ? "create" : "update";
  return { kind, name, verb, target: resource.version, write };
}

function deleteStep(live: LiveObject): Step {
  return { kind: live.kind, name: live.name, verb: "delete", target: live.uid, live };
}
