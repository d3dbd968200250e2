/**
 * Sorts the requests to the API server (steps) into first attempts and retries, and tells why a
 * step has not succeeded. No I/O.
 */
import type { BlockCause } from "../../../base/model/blocks.ts";
import { MAX_IN_FLIGHT } from "../../api/client.ts";
import { blockCauseOf, type SinkProblem } from "../findings.ts";
import { firstPhase } from "../order/phases.ts";
import { attemptKey } from "./retries.ts";
import type { StepHistory, WriteStep } from "../plan/step.ts";

/** The slow requests that may outlast their batch. The other connections stay free for new changes. */
export const MAX_SLOW = MAX_IN_FLIGHT / 2;

export const UNCONFIRMED: BlockCause = {
  code: "slow",
  reason: "the API server has not confirmed the change yet",
  remedy: "it is retried; if this lasts, check the cluster's admission webhooks and etcd",
};

export class StepQueue {
  readonly #progress: StepHistory;
  readonly #time: number;
  readonly #fresh: WriteStep[] = [];
  /** The steps that have failed or were undone before. They yield to all others. */
  readonly #repeats: WriteStep[] = [];

  /** Steps are due if their time has come by `time`. */
  constructor(progress: StepHistory, time: number) {
    this.#progress = progress;
    this.#time = time;
  }

  /** The steps of all phases that have not failed before. */
  get fresh(): readonly WriteStep[] {
    return this.#fresh;
  }

  /** The earliest time at which another attempt is due. */
  get nextDue(): number {
    const { retries, running } = this.#progress;
    if (running.size >= MAX_SLOW) return Infinity;
    return this.#repeats.reduce((at, step) => Math.min(at, retries.dueAt(step)), Infinity);
  }

  /** Returns the next steps that are due for another attempt. */
  repeats(): readonly WriteStep[] {
    const { retries, running } = this.#progress;
    if (running.size >= MAX_SLOW) return [];
    return firstPhase(this.#repeats.filter((step) => retries.dueAt(step) <= this.#time));
  }

  /** Ignores a step that is running. */
  add(step: WriteStep): void {
    if (this.#isFresh(step)) this.#fresh.push(step);
    else if (!this.#progress.running.has(attemptKey(step))) this.#repeats.push(step);
  }

  /** Returns why a step is not expected to succeed now, if it is not. */
  obstacleOf(
    step: WriteStep,
  ): { readonly cause: BlockCause; readonly problem?: SinkProblem } | undefined {
    if (this.#isFresh(step)) return undefined;
    const problem = this.#progress.retries.problemOf(step);
    return problem ? { cause: blockCauseOf(problem), problem } : { cause: UNCONFIRMED };
  }

  #isFresh(step: WriteStep): boolean {
    const { retries, running } = this.#progress;
    return !retries.hasFailed(step) && retries.dueAt(step) <= this.#time &&
      !running.has(attemptKey(step));
  }
}
