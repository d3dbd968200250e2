/** Decides which changes of a plan can be made, in which order, and why the others wait. No I/O. */
import {
  type BlockCause,
  type BlockCode,
  type BlockedObject,
  keyOf,
  type ObjectName,
} from "../../model/blocks.ts";
import type { ClusterHold } from "./deletion_guard.ts";
import { isCreatedDuringHold, isGone, type LiveObject, selectsGenerated } from "./objects.ts";
import { blockCauseOf, type Problem, removalDeferred, RULES } from "./findings.ts";
import { attemptKey, Retries } from "./retries.ts";
import { type ClusterChange, endpointUpdates, withReferences } from "./blocked_objects.ts";
import { namespaceOf, type Resource } from "../../model/resource.ts";
import { firstPhase, type PhasedStep, positionOf } from "./phases.ts";
import type { Plan, Write } from "./plan.ts";
import { MAX_IN_FLIGHT } from "./api/client.ts";
import { isOfRegistry, SERVICE_ENTRY } from "../../snapshot/instances.ts";
import { Dependences, type ObjectChange } from "../../snapshot/dependence.ts";
import { findEmptySubsets } from "../../snapshot/empty_subsets.ts";
import { keptServices, plannedEntries } from "./kept_services.ts";
import { KeptSubsets } from "../../snapshot/kept_subsets.ts";
import type { Collections } from "../../publish/source_states.ts";
import type { ObjectIndex } from "./object_index.ts";
import { entriesSelecting, findRetained } from "./workloads/retained.ts";
import type { Departure } from "./departure.ts";

/** The decision on what a plan would remove. */
export interface Review {
  readonly hold: ClusterHold | undefined;
  /** The orphans that may be deleted, unless they are held. */
  readonly removable: readonly LiveObject[];
  /** The orphans to delete even if they depend on a blocked change, which their source controls. */
  readonly withdrawn?: readonly LiveObject[];
  /** The reasons why the others stay. */
  readonly problems: readonly Problem[];
}

/** The state of the cluster after everything possible has been done for one desired state. */
export interface Outcome {
  readonly problems: readonly Problem[];
  readonly hold: ClusterHold | undefined;
  readonly blocked: readonly BlockedObject[];
}

/** One request. It writes `endpoints` if they are set, or else `resource`, or else deletes `live`. */
export interface Step extends PhasedStep {
  readonly isDuringHold?: boolean;
  /** Set if a generated WorkloadEntry shows what a blocked site offers, so it needs no entry. */
  readonly isOffer?: boolean;
  /** Set on the deletion of an entry that stays for other sites. */
  readonly departure?: Departure | undefined;
  /** Set on the deletion of a rule because another site owns this entry. */
  readonly evictedBy?: LiveObject | undefined;
}

/** The results of earlier requests. */
export interface Progress {
  readonly retries: Retries;
  /** The requests that have not been answered yet, by {@link attemptKey}. */
  readonly running: ReadonlyMap<string, Step>;
  /** The resources that have passed a dry run. */
  readonly tested: Pick<WeakSet<Resource>, "has">;
  /** The digest of an entry that the endpoints of this resource do not change, as a webhook undoes them. */
  readonly unchangedBy: Pick<WeakMap<Resource, string>, "get">;
}

export interface StepsInput {
  readonly plan: Plan;
  readonly review: Review;
  readonly workloads?: {
    readonly desired: Collections;
    readonly objects: ObjectIndex;
    readonly steps: readonly Step[];
    readonly problems: readonly Problem[];
    readonly blocked?: readonly BlockedObject[];
    readonly departures?: ReadonlyMap<LiveObject, Departure>;
    readonly evictedBy?: ReadonlyMap<LiveObject, LiveObject>;
    /** Returns a desired entry with its endpoints, also if it is planned with a selector. */
    readonly inlineOf: (planned: Resource) => Resource;
  };
  /** The problems of the scopes that the plan could not cover. */
  readonly unwatched: readonly Problem[];
  readonly progress: Progress;
  readonly describeHold: (hold: ClusterHold) => BlockCause;
  readonly sourceOf?: ((object: ObjectName) => string | undefined) | undefined;
  /** Returns why a change that could be made must wait. */
  readonly delayOf?: ((change: ClusterChange) => BlockCause | undefined) | undefined;
  /** Steps are due if their time has come by then. */
  readonly time: number;
}

interface Planned extends ClusterChange {
  /** Absent if the change is refused, held or delayed. */
  readonly step?: Step;
  readonly cause: BlockCause | undefined;
}

/** The slow requests that may outlast their batch. The other connections stay free for new changes. */
export const MAX_SLOW = MAX_IN_FLIGHT / 2;

const UNCONFIRMED: BlockCause = {
  code: "slow",
  reason: "the API server has not confirmed the change yet",
  remedy: "it is retried; if this lasts, check the cluster's admission webhooks and etcd",
};

export class Steps {
  readonly #input: StepsInput;
  readonly #ready: Step[] = [];
  /** The steps that have failed or were undone before. They yield to all others. */
  readonly #repeats: Step[] = [];
  readonly #blocked: BlockedObject[] = [];
  readonly #problems = new Set<Problem>();
  #subsets = new KeptSubsets([]);
  /** The change with the newest version of each blocked object, by key. */
  readonly #newest = new Map<string, Planned | undefined>();

  constructor(input: StepsInput) {
    this.#input = input;
    const planned = this.#listChanges();
    const isSimple = planned.every(({ cause }) => cause === undefined) &&
      planned.every(({ kind, live }) => kind === SERVICE_ENTRY && (!live || planned.length < 2));
    if (isSimple) { for (const { step } of planned) this.#ready.push(step!); }
    else this.#isolate(planned);
    this.#scheduleDisplaced();
    this.#scheduleWorkloads();
  }

  /** Returns the next steps that have not failed before. */
  ready(): readonly Step[] {
    return firstPhase(this.#ready);
  }

  /** Returns the next steps that are due for another attempt. */
  repeats(): readonly Step[] {
    const { progress: { retries, running }, time } = this.#input;
    if (running.size >= MAX_SLOW) return [];
    return firstPhase(this.#repeats.filter((step) => retries.dueAt(step) <= time));
  }

  /** The earliest time at which another attempt is due. */
  get nextDue(): number {
    const { retries, running } = this.#input.progress;
    if (running.size >= MAX_SLOW) return Infinity;
    return this.#repeats.reduce((at, step) => Math.min(at, retries.dueAt(step)), Infinity);
  }

  /** Describes the cluster, given that no step is ready. */
  outcome(): Outcome {
    const { plan, review, unwatched, progress } = this.#input;
    const blocked: BlockedObject[] = [];
    for (const { kind, name, parent } of progress.running.values()) {
      if (parent === undefined) blocked.push({ kind, name, ...UNCONFIRMED });
    }
    for (const one of plan.problems.filter(({ rule }) => rule === RULES.terminating.id)) {
      blocked.push({ kind: one.kind, name: one.subject!, ...blockCauseOf(one) });
    }
    const removable = new Set(review.removable);
    for (const { kind, name } of plan.orphans.filter((live) => !removable.has(live))) {
      const why = review.problems.find((one) =>
        one.kind === kind && one.rule === RULES.removalDeferred.id
      );
      if (why !== undefined) blocked.push({ kind, name, ...blockCauseOf(why) });
    }
    return {
      hold: review.hold,
      blocked: [...blocked, ...this.#blocked],
      problems: [...unwatched, ...plan.problems, ...this.#problems, ...review.problems],
    };
  }

  /** During a slow handover, the entry already has its new owner and the rules do not. */
  #scheduleDisplaced(): void {
    const { plan, review, progress: { running, retries } } = this.#input;
    const handedOver = running.values().flatMap(({ departure }) => departure?.handedOver ?? []);
    const inHandover = new Set(handedOver.map(keyOf));
    for (const live of new Set([...plan.displaced, ...review.withdrawn ?? []])) {
      if (inHandover.has(keyOf(live))) continue;
      const step = this.#removal(live);
      this.#schedule(step);
      const problem = retries.problemOf(step);
      if (problem !== undefined) this.#problems.add(problem);
    }
  }

  #scheduleWorkloads(): void {
    const { plan, workloads, progress: { retries } } = this.#input;
    for (const one of workloads?.problems ?? []) this.#problems.add(one);
    for (const one of workloads?.blocked ?? []) this.#blocked.push(one);
    const absent = new Set(plan.refused.filter(({ live }) => !live).map(keyOf));
    const blocked = new Set(this.#blocked.map(keyOf));
    for (const [name, steps] of Map.groupBy(this.#withoutRetained(), ({ parent }) => parent!)) {
      const entry = { kind: SERVICE_ENTRY, name };
      const needed = steps.filter(({ verb, isOffer }) =>
        verb === "delete" || isOffer || !absent.has(keyOf(entry))
      );
      for (const step of needed) this.#schedule(step);
      const isPending = needed.length > 0 && !needed.some((step) => retries.problemOf(step));
      if (isPending && !blocked.has(keyOf(entry))) this.#blocked.push({ ...entry, ...UNCONFIRMED });
    }
  }

  /** Returns the steps of WorkloadEntries without those that would empty a kept subset. */
  #withoutRetained(): readonly Step[] {
    if (this.#input.workloads === undefined) return [];
    const { steps, objects } = this.#input.workloads;
    const retained = new Set(
      findRetained(steps, this.#subsets, objects).filter((step) => this.#mayRetain(step)),
    );
    if (retained.size === 0) return steps;
    const stale = new Set(retained.values().map(({ parent }) => parent));
    for (const [at, one] of this.#blocked.entries()) {
      const isStale = one.kind === SERVICE_ENTRY && stale.has(one.name);
      if (isStale) this.#blocked[at] = { ...one, staleEndpoints: true };
    }
    // A failed write may be why the subset is kept, so it is tested to learn when its cause ends.
    const { retries } = this.#input.progress;
    const tests = [...retained].filter((step) => step.resource && retries.hasFailed(step))
      .map((step) => ({ ...step, isDryRun: true }));
    return [...steps.filter((step) => !retained.has(step)), ...tests];
  }

  /** Whether the entry of a WorkloadEntry may keep endpoints that its newest version lacks. */
  #mayRetain({ parent, live }: Step): boolean {
    const { desired, objects } = this.#input.workloads!;
    // After a rename, an entry of another name selects it.
    const names = [parent!, ...entriesSelecting(live!, objects).map(({ name }) => name)];
    for (const name of names) {
      const key = keyOf({ kind: SERVICE_ENTRY, name });
      const newest = this.#newest.get(key);
      const resource = newest?.resource ?? desired.get(SERVICE_ENTRY)?.get(name);
      if (resource === undefined) continue;
      return !isOfRegistry(resource);
    }
    return false;
  }

  #removal(live: LiveObject): Step {
    const { departures, evictedBy } = this.#input.workloads ?? {};
    return {
      ...deleteStep(live),
      departure: departures?.get(live),
      evictedBy: evictedBy?.get(live),
    };
  }

  #listChanges(): Planned[] {
    const { plan, review: { hold, removable }, unwatched, describeHold, delayOf } = this.#input;
    const held = hold && describeHold(hold);
    const writes = hold ? plan.writes : [...plan.writes, ...plan.marked];
    const steps = [
      ...writes.map((one) => writeStep(one, hold !== undefined)),
      ...removable.map((live) => this.#removal(live)),
    ];
    const scopes = new Map(
      unwatched.map((one) => [`${one.kind} ${one.namespace}`, blockCauseOf(one)]),
    );
    return [
      ...plan.refused.map((write) => ({
        ...write,
        cause: write.cause ?? scopes.get(`${write.kind} ${namespaceOf(write.name)}`) ?? UNCONFIRMED,
      })),
      ...steps.map((step) => {
        const cause = hold?.changes.has(keyOf(step)) ? held : delayOf?.(step);
        return cause ? { ...step, cause } : { ...step, step, cause: this.#causeOf(step) };
      }),
    ];
  }

  /** Returns why a step is not expected to succeed now, if it is not. */
  #causeOf(step: Step): BlockCause | undefined {
    if (this.#isReady(step)) return undefined;
    const problem = this.#input.progress.retries.problemOf(step);
    if (problem === undefined) return UNCONFIRMED;
    this.#problems.add(problem);
    return blockCauseOf(problem);
  }

  #isReady(step: Step): boolean {
    const { progress: { retries, running }, time } = this.#input;
    return !retries.hasFailed(step) && retries.dueAt(step) <= time &&
      !running.has(attemptKey(step));
  }

  #schedule(step: Step): void {
    if (this.#isReady(step)) this.#ready.push(step);
    else if (!this.#input.progress.running.has(attemptKey(step))) this.#repeats.push(step);
  }

  #isolate(planned: readonly Planned[]): void {
    const { sourceOf, progress: { tested } } = this.#input;
    const changes = planned.map((one) => ({ ...withReferences(one), source: sourceOf?.(one) }));
    const dependences = new Dependences(changes);
    const blocked = this.#block(changes, dependences);
    if (this.#input.review.hold !== undefined) {
      // A confirmation would not remove the old half of a refused rename, so it shows that cause.
      const apartFromHold = dependences.block(({ cause }) =>
        cause?.code === "held" ? undefined : cause
      );
      for (const [change, cause] of apartFromHold) blocked.set(change, cause);
    }
    this.#subsets = new KeptSubsets(blocked.keys());
    const visited = new Set<string>();
    const waiting = new Set(
      blocked.keys().flatMap((one) => dependences.dependentsOf(one, visited)),
    );
    const deferred: ObjectName[] = [];
    for (const change of changes) {
      const { kind, name, step, resource } = change;
      const cause = blocked.get(change);
      if (cause === undefined) {
        const isDryRun = resource !== undefined && !tested.has(resource) &&
          dependences.possibleDependentsOf(change).some((other) =>
            other.step && positionOf(other.step) <= positionOf(step!)
          );
        this.#ready.push({ ...step!, isDryRun });
        continue;
      }
      // A failed step that also waits for another is only tested, to learn when its own cause ends.
      if (step && change.cause) this.#schedule({ ...step, isDryRun: waiting.has(change) });
      const newest = dependences.newestOf(change);
      this.#newest.set(keyOf(change), newest);
      const isStale = this.#updateEndpoints(change, newest, cause.code);
      this.#blocked.push({ kind, name, ...cause, ...(isStale && { staleEndpoints: true }) });
      const needsFix = cause.code !== "slow" && cause.code !== "deferred";
      if (!resource && !change.cause && needsFix) deferred.push(change);
    }
    for (const one of removalDeferred(deferred, "a change that it depends on is blocked")) {
      this.#problems.add(one);
    }
  }

  /** Returns the blocked changes and their dependents, with the rules whose subsets would be empty. */
  #block<Change extends Planned & ObjectChange>(
    changes: readonly Change[],
    dependences: Dependences<Change>,
  ): Map<Change, BlockCause> {
    const { workloads, progress: { retries, running } } = this.#input;
    const blocked = dependences.block(({ cause }) => cause);
    if (workloads === undefined) return blocked;
    const failed = workloads.steps.filter((step) =>
      step.resource && (retries.hasFailed(step) || running.has(attemptKey(step)))
    );
    const unwritten = failed.map((step): [Step, BlockCause] => {
      const problem = retries.problemOf(step);
      return [step, problem ? blockCauseOf(problem) : UNCONFIRMED];
    });
    const kept = keptServices([...blocked, ...unwritten], workloads.objects);
    const entries = plannedEntries([...blocked.keys(), ...failed], workloads.desired);
    const sent = entries.map(workloads.inlineOf);
    const waiting = findEmptySubsets(changes.filter((one) => !blocked.has(one)), kept, sent);
    if (waiting.size === 0) return blocked;
    return dependences.block((change) => change.cause ?? waiting.get(change));
  }

  /** Schedules the newest endpoints for a blocked entry. Returns whether it has outdated ones. */
  #updateEndpoints(
    { kind, name, live }: Planned,
    newest: Planned | undefined,
    code: BlockCode,
  ): boolean {
    if (kind !== SERVICE_ENTRY || !live || isGone(live) || !newest?.resource) return false;
    if (selectsGenerated(live)) return false;
    const resource = this.#input.workloads?.inlineOf(newest.resource) ?? newest.resource;
    const isFrozen = this.#input.plan.frozen?.has(keyOf({ kind, name }));
    const change = { ...newest, resource, ...(isFrozen && { hasRefusedEndpoints: true }) };
    const labels = this.#subsets.labelsFor(live.hosts);
    const { choices, isStale } = endpointUpdates(live, change, code, labels);
    const { retries, unchangedBy } = this.#input.progress;
    const isOwnWritePending = code === "slow" && newest.name === name && newest.cause !== undefined;
    if (isOwnWritePending || unchangedBy.get(resource) === live.digest) return isStale;
    for (const choice of choices) {
      const step: Step = { kind, name, verb: "update", live, resource, ...choice };
      this.#schedule(step);
      if (!retries.hasFailed(step)) break;
    }
    return isStale;
  }
}

export function writeStep(write: Write, isHeld: boolean): Step {
  const { resource, live } = write;
  const isNew = live === undefined || isGone(live);
  const isDuringHold = isHeld && (isNew || isCreatedDuringHold(live));
  return { ...write, verb: isNew ? "create" : "update", target: resource.version, isDuringHold };
}

export function deleteStep(live: LiveObject): Step {
  return { kind: live.kind, name: live.name, verb: "delete", target: live.uid, live };
}
