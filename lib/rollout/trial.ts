/**
 * A trial: changes on their way through one wave, which pass it together or not at all. Changes of other
 * resources wait for the next trial. An edit of what is on trial begins it anew, so that a mistake that
 * is corrected within the hold never reaches the next wave.
 *
 * @module
 */
import { Difference } from "../snapshot/difference.ts";
import type { Snapshot } from "../snapshot/snapshot.ts";

/** After so many holds of edit upon edit a trial is seen through: one restless resource must not starve later waves. */
const RESTLESS_HOLDS = 3;

/** Shorter holds count as this long in that. Milliseconds. */
const LEAST_HOLD = 1000;

/** What is tried. */
export interface Tried {
  readonly snapshot: Snapshot;
  /** What the wave passed last. */
  readonly base: Snapshot;
  /** The step of the wave that members have to answer. */
  readonly step: number;
}

/** One trial. Times in milliseconds of a clock that nobody sets. */
export class Trial {
  readonly snapshot: Snapshot;
  readonly step: number;
  /** When the last member answered: the hold counts from here. */
  answeredAt: number | undefined;
  readonly #base: Snapshot;
  readonly #begunAt: number;
  /** Since when trials have followed each other within a hold. */
  readonly #restlessSince: number;
  /** The newest snapshot in which its changes were found to stand. */
  #standsIn: Snapshot;

  constructor({ snapshot, base, step }: Tried, now: number, restlessSince = now) {
    this.snapshot = this.#standsIn = snapshot;
    this.step = step;
    this.#base = base;
    this.#begunAt = now;
    this.#restlessSince = restlessSince;
  }

  /** The trial that runs once the wave has `next`: this one, or one of that. */
  after(next: Tried, hold: number, now: number): Trial {
    const { snapshot } = next;
    if (snapshot === this.#standsIn) return this;
    if (new Difference(this.#base, this.snapshot).standsIn(snapshot)) {
      this.#standsIn = snapshot;
      return this;
    }
    const span = Math.max(hold, LEAST_HOLD);
    const isRecent = now - this.#begunAt < 2 * span + LEAST_HOLD;
    if (isRecent && this.#begunAt - this.#restlessSince >= RESTLESS_HOLDS * span) return this;
    return new Trial(next, now, isRecent ? this.#restlessSince : now);
  }
}
