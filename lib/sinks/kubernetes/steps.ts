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
import { attemptKey, type Change, Retries } from "./retries.ts";
import { type ClusterChange, endpointUpdates, withReferences } from "./blocked_objects.ts";
import { namespaceOf, type Resource } from "../../model/resource.ts";
import type { Plan, Write } from "./plan.ts";
import { MAX_IN_FLIGHT } from "./api/client.ts";
import { isOfRegistry, SERVICE_ENTRY } from "../../snapshot/instances.ts";
import { Dependences } from "../../snapshot/dependence.ts";
import { hasAnyLabel, KeptSubsets } from "../../snapshot/kept_subsets.ts";
import type { Collections } from "../../publish/source_states.ts";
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
export interface Step extends Change, ClusterChange {
  /** Set if the write is only tested, because other writes must not precede its rejection. */
  readonly isDryRun?: boolean;
  readonly isDuringHold?: boolean;
  /** Set for a generated WorkloadEntry: the name of its ServiceEntry. */
  readonly parent?: string;
  /** Set if such a WorkloadEntry shows what a blocked site offers, so it needs no entry. */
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
  /** Steps are due if their time has come by then. */
  readonly time: number;
}

interface Planned extends ClusterChange {
  /** Absent if the change is refused or held. */
  readonly step?: Step;
  readonly cause: BlockCause | undefined;
}

export const ROUTE_KIND = "VirtualService";

/** Each phase ends before the next begins, so that no object ever refers to one that is missing. */
const PHASES = [
  // An entry that selects them must not be empty for a moment.
  "writeWorkloads",
  // A write that would be rejected must be known before those that depend on it are made.
  "dryRuns",
  "writeOthers",
  // See {@link createsFurtherPort}.
  "createFurtherPorts",
  // Routes refer to hosts and subsets, so they come after them, and go before them.
  "writeRoutes",
  "deleteRoutes",
  "deleteOthers",
  "deleteWorkloads",
] as const;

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
      (planned.length < 2 || planned.every(({ kind, live }) => kind === SERVICE_ENTRY && !live));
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
    for (const [name, steps] of Map.groupBy(workloads?.steps ?? [], ({ parent }) => parent!)) {
      const entry = { kind: SERVICE_ENTRY, name };
      const labels = this.#keptLabelsOf(entry);
      const mustStay = ({ spec }: LiveObject): boolean =>
        labels.length > 0 && hasAnyLabel(JSON.parse(spec), labels);
      const needed = steps.filter(({ verb, isOffer, live }) =>
        verb === "delete" ? !mustStay(live!) : isOffer || !absent.has(keyOf(entry))
      );
      for (const step of needed) this.#schedule(step);
      const isPending = needed.length > 0 && !needed.some((step) => retries.problemOf(step));
      if (isPending && !blocked.has(keyOf(entry))) this.#blocked.push({ ...entry, ...UNCONFIRMED });
    }
  }

  /** Returns the labels whose endpoints stay in an entry, unless its endpoints have been refused. */
  #keptLabelsOf(entry: ObjectName): readonly string[] {
    const { plan, workloads } = this.#input;
    const newest = this.#newest.get(keyOf(entry));
    const resource = newest?.resource ?? workloads?.desired.get(entry.kind)?.get(entry.name);
    if (!resource || newest?.hasRefusedEndpoints || plan.frozen?.has(keyOf(entry))) return [];
    return this.#subsets.labelsMissingFrom(workloads?.inlineOf(resource) ?? resource);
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
    const { plan, review: { hold, removable }, unwatched, describeHold } = this.#input;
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
      ...steps.map((step) =>
        hold?.changes.has(keyOf(step))
          ? { ...step, cause: held }
          : { ...step, step, cause: this.#causeOf(step) }
      ),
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
    const blocked = dependences.block(({ cause }) => cause);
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
          dependences.dependentsOf(change).some((other) =>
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
      if (!resource && !change.cause && cause.code !== "slow") deferred.push(change);
    }
    for (const one of removalDeferred(deferred, "a change that it depends on is blocked")) {
      this.#problems.add(one);
    }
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
    const labels = this.#keptLabelsOf({ kind, name });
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

function firstPhase(steps: readonly Step[]): Step[] {
  const first = steps.reduce((lowest, step) => Math.min(lowest, positionOf(step)), Infinity);
  // Updates come first, so that a backlog of creates does not delay an edit.
  const { create = [], other = [] } = Object.groupBy(
    steps.filter((step) => positionOf(step) === first),
    ({ verb }) => verb === "create" ? verb : "other",
  );
  return [...other, ...create];
}

function positionOf(step: Step): number {
  return PHASES.indexOf(phaseOf(step));
}

function phaseOf(step: Step): typeof PHASES[number] {
  const { kind, verb, isDryRun, parent } = step;
  if (parent !== undefined) return verb === "delete" ? "deleteWorkloads" : "writeWorkloads";
  if (isDryRun) return "dryRuns";
  if (verb === "delete") return kind === ROUTE_KIND ? "deleteRoutes" : "deleteOthers";
  if (createsFurtherPort(step)) return "createFurtherPorts";
  return kind === ROUTE_KIND ? "writeRoutes" : "writeOthers";
}

/**
 * Whether a step creates a second entry for a registry's host. Ambient mode keeps only the oldest,
 * by whole seconds, which must be that of the main port.
 */
export function createsFurtherPort({ verb, name, resource, isDryRun }: Step): boolean {
  return verb === "create" && !isDryRun && /\.\d+$/.test(name) && isOfRegistry(resource!);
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
