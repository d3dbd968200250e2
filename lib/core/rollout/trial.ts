/**
 * A trial is a set of changes that passes a wave together or not at all. Changes to other resources
 * wait for the next trial. Editing a resource under trial restarts the trial, so a mistake that is
 * fixed during the hold never reaches the next wave.
 */
import { Difference } from "../snapshot/difference.ts";
import type { Snapshot } from "../snapshot/snapshot.ts";

/**
 * After this many hold periods of continuous edits, the trial runs to completion. Otherwise one
 * frequently edited resource could starve later waves.
 */
const MAX_RESTART_HOLDS = 3;

/** Minimum hold period for that calculation, in milliseconds. */
const MIN_HOLD = 1000;

export interface TrialInput {
  readonly snapshot: Snapshot;
  /** The last snapshot that the wave passed. */
  readonly base: Snapshot;
  /** The wave step that members must respond to. */
  readonly step: number;
}

/** Times are in milliseconds on a monotonic clock. */
export class Trial {
  readonly snapshot: Snapshot;
  readonly step: number;
  /** When the last member responded. The hold starts at this time. */
  answeredAt: number | undefined;
  readonly #base: Snapshot;
  readonly #startedAt: number;
  /** When the current run of back-to-back restarts began. */
  readonly #restartingSince: number;
  /** The newest snapshot known to contain this trial's changes unmodified. */
  #intactIn: Snapshot;

  constructor({ snapshot, base, step }: TrialInput, now: number, restartingSince = now) {
    this.snapshot = this.#intactIn = snapshot;
    this.step = step;
    this.#base = base;
    this.#startedAt = now;
    this.#restartingSince = restartingSince;
  }

  /** Returns the trial to run once the wave has `next`: either this one or a new one for `next`. */
  after(next: TrialInput, hold: number, now: number): Trial {
    const { snapshot } = next;
    if (snapshot === this.#intactIn) return this;
    if (new Difference(this.#base, this.snapshot).isIntactIn(snapshot)) {
      this.#intactIn = snapshot;
      return this;
    }
    return this.restarted(next, hold, now);
  }

  /** Returns a new trial for `next`, or this one if restarts have delayed the wave for too long. */
  restarted(next: TrialInput, hold: number, now: number): Trial {
    const span = Math.max(hold, MIN_HOLD);
    const isRecent = now - this.#startedAt < 2 * span + MIN_HOLD;
    if (isRecent && this.#startedAt - this.#restartingSince >= MAX_RESTART_HOLDS * span) {
      return this;
    }
    return new Trial(next, now, isRecent ? this.#restartingSince : now);
  }
}
