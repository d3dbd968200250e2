/** Orders the changes of a plan, and describes those that remain. Does no I/O. */
import type { Hold } from "./deletion_guard.ts";
import { type Problem, removalDeferred } from "./findings.ts";
import { isGone, type LiveObject } from "./objects.ts";
import type { Plan, Write } from "./plan.ts";
import type { Change, Retries } from "./retries.ts";

/** The decision on what a plan would remove. */
export interface Review {
  readonly hold: Hold | undefined;
  /** The orphans that may be deleted. */
  readonly removable: readonly LiveObject[];
  /** The reasons why the others stay. */
  readonly problems: readonly Problem[];
}

/** The state of the cluster after everything possible has been done for one desired state. */
export interface Outcome {
  readonly problems: readonly Problem[];
  readonly hold: Hold | undefined;
  /** The kinds with changes that are held, or that wait for a retry without a known problem. */
  readonly pending: ReadonlySet<string>;
}

/** A planned change: a write, or the deletion of `live`. */
export type Step =
  & Change
  & ({ readonly write: Write } | { readonly write?: never; readonly live: LiveObject });

/** Routes are written after the hosts and subsets that they refer to, and deleted before them. */
const ROUTE_KIND = "VirtualService";

const NOT_REPLACED = "a new object that may be its replacement is not in the cluster";

export class Steps {
  readonly #review: Review;
  readonly #retries: Retries;
  readonly #problems: readonly Problem[];
  /** In order of execution. */
  readonly #phases: readonly (readonly Step[])[];
  readonly #deferred: readonly LiveObject[];

  /** `blocked` has the problems of the scopes that the plan could not cover. */
  constructor(plan: Plan, review: Review, blocked: readonly Problem[], retries: Retries) {
    this.#review = review;
    this.#retries = retries;
    this.#problems = [...blocked, ...plan.problems, ...review.problems];
    // Updates come first, so that a backlog of creates does not delay an edit.
    const { update = [], create = [] } = Object.groupBy(
      plan.writes.map(writeStep),
      (one) => one.verb,
    );
    // A removed object may have been renamed, so it stays until its replacement exists.
    const lacksNew = create.length > 0 || blocked.some(({ severity }) => severity === "error");
    const { due = [], deferred = [] } = Object.groupBy(
      review.removable,
      ({ kind, hosts }) =>
        lacksNew || plan.unservedKinds.has(kind) || hosts.some((one) => plan.unservedHosts.has(one))
          ? "deferred"
          : "due",
    );
    this.#deferred = deferred;
    const deletions = [...due, ...plan.displaced].map(deleteStep);
    this.#phases = [...routesLast([...update, ...create]), ...routesLast(deletions).reverse()];
  }

  /** Returns the steps of the first phase that has any which are due at `time`. */
  due(time: number): readonly Step[] {
    if (this.#review.hold !== undefined) return [];
    return this.#phases.values()
      .map((steps) => steps.filter((step) => this.#retries.dueAt(step) <= time))
      .find(({ length }) => length > 0) ?? [];
  }

  /** The earliest time at which a step is due. */
  get nextDue(): number {
    if (this.#review.hold !== undefined) return Infinity;
    return this.#phases.flat().reduce(
      (at, step) => Math.min(at, this.#retries.dueAt(step)),
      Infinity,
    );
  }

  /** Describes the cluster, given that no step is due. */
  outcome(): Outcome {
    const { hold } = this.#review;
    const steps = this.#phases.flat();
    const failures = steps.map((step) => hold ? undefined : this.#retries.problemOf(step));
    const pending = steps.filter((_, at) => failures[at] === undefined);
    const isDeferralPending = hold !== undefined || pending.some(({ verb }) => verb === "create");
    return {
      hold,
      pending: new Set(
        [...pending, ...isDeferralPending ? this.#deferred : []].map(({ kind }) => kind),
      ),
      problems: [
        ...new Set(failures.filter((one) => one !== undefined)),
        ...this.#problems,
        ...removalDeferred(isDeferralPending ? [] : this.#deferred, NOT_REPLACED),
      ],
    };
  }
}

function routesLast(steps: readonly Step[]): Step[][] {
  return [false, true].map((routes) =>
    steps.filter(({ kind }) => (kind === ROUTE_KIND) === routes)
  );
}

function writeStep(write: Write): Step {
  const { kind, name, resource, live } = write;
  const verb = live === undefined || isGone(live) ? "create" : "update";
  return { kind, name, verb, target: resource.version, write };
}

function deleteStep(live: LiveObject): Step {
  return { kind: live.kind, name: live.name, verb: "delete", target: live.uid, live };
}
