/**
 * The cluster may keep failing a write that is part of a staged edit. This then reports the
 * object's wanted change as blocked by that failure, because a blocked service still gets new
 * endpoints. Dry runs of the failing write tell when the stages can continue. No I/O.
 */
import { type BlockCause, keyOf } from "../../../base/model/blocks.ts";
import { ROUTE } from "../../../core/safety/stages/objects.ts";
import type { ClusterChange } from "../live/cluster_change.ts";
import { blockCauseOf } from "../findings.ts";
import type { Write } from "../plan/plan.ts";
import { type StepHistory, type WriteStep, writeStep } from "../plan/step.ts";
import type { Steps } from "../write/steps.ts";
import type { ClusterGroup } from "./survey.ts";

export type Work = Pick<Steps, "ready" | "repeats" | "nextDue" | "outcome">;

interface Stall {
  readonly probe: WriteStep;
  /** The wanted version of the object. Undefined if it is to be deleted. */
  readonly goal: string | undefined;
}

export class StalledWrites {
  readonly #progress: StepHistory;
  readonly #byKey = new Map<string, Stall>();

  constructor(progress: StepHistory) {
    this.#progress = progress;
  }

  causeOf(change: ClusterChange): BlockCause | undefined {
    const stall = this.#byKey.get(keyOf(change));
    const problem = stall && this.#progress.retries.problemOf(stall.probe);
    return problem && blockCauseOf(problem);
  }

  /** Adds the dry runs that are due at `time`, and the problems, to the work for the other changes. */
  extend(work: Work, time: number): Work {
    if (this.#byKey.size === 0) return work;
    const { retries, running } = this.#progress;
    const probes = Array.from(this.#byKey.values(), ({ probe }) => probe);
    const idle = probes.filter((probe) => !running.has(keyOf(probe)));
    const problems = probes.flatMap((probe) => retries.problemOf(probe) ?? []);
    return {
      ready: () => work.ready(),
      repeats: () => [...work.repeats(), ...idle.filter((one) => retries.dueAt(one) <= time)],
      nextDue: idle.reduce((due, one) => Math.min(due, retries.dueAt(one)), work.nextDue),
      outcome() {
        const outcome = work.outcome();
        return { ...outcome, problems: [...outcome.problems, ...problems] };
      },
    };
  }

  /**
   * Forgets the writes that have passed a dry run, or whose object's wanted version has changed.
   */
  follow(changes: () => readonly ClusterChange[]): void {
    if (this.#byKey.size === 0) return;
    const wanted = byKey(changes());
    for (const [key, { probe, goal }] of this.#byKey) {
      const change = wanted.get(key);
      const lasts = change && change.resource?.version === goal &&
        this.#progress.retries.hasFailed(probe);
      if (!lasts) this.#byKey.delete(key);
      else if (keyOf(probe) === key) {
        this.#byKey.set(key, { goal, probe: { ...probe, live: change.live } });
      }
    }
  }

  /**
   * Records the `writes` of a stage that keep failing, and returns whether any is new. If only the
   * stage changes the object, its failure blocks the routes of its group instead.
   */
  add(
    writes: readonly Write[],
    groups: readonly Pick<ClusterGroup, "free">[],
    changes: () => readonly ClusterChange[],
  ): boolean {
    const failing = writes.map((write) => writeStep(write, false))
      .filter((step) =>
        this.#progress.retries.hasFailed(step) && this.#progress.retries.problemOf(step)
      );
    const wanted = byKey(failing.length > 0 ? changes() : []);
    const { size } = this.#byKey;
    for (const step of failing) {
      const own = keyOf(step);
      const routes = groups.filter(({ free }) => free.has(own))
        .flatMap(({ free }) => [...free.values()].filter(({ kind }) => kind === ROUTE).map(keyOf));
      const blocked = wanted.has(own) ? [own] : routes.filter((one) => wanted.has(one));
      for (const key of blocked) {
        const goal = wanted.get(key)!.resource?.version;
        if (goal !== step.target) {
          this.#byKey.set(key, { goal, probe: { ...step, isDryRun: true } });
        }
      }
    }
    return this.#byKey.size > size;
  }
}

function byKey(changes: readonly ClusterChange[]): Map<string, ClusterChange> {
  return new Map(changes.map((change) => [keyOf(change), change]));
}
