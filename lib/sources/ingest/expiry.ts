/** A restartable timer for deadlines of any length, such as the expiry of a disconnected source. */
import type { Clock } from "../../base/util/clock.ts";

const DAY = 86_400_000;

/** Calls back when a deadline passes, unless it is stopped first. */
export class Expiry {
  readonly #clock: Clock;
  readonly #signal: AbortSignal;
  readonly #expired: () => void;
  #stop: AbortController | undefined;

  /** Aborting `signal` stops the timer permanently. `expired` must not throw. */
  constructor(clock: Clock, signal: AbortSignal, expired: () => void) {
    this.#clock = clock;
    this.#signal = signal;
    this.#expired = expired;
  }

  /** Sets the deadline, in milliseconds since the epoch. Replaces any earlier one. */
  start(until: number): void {
    this.stop();
    const stop = this.#stop = new AbortController();
    void this.#run(until, AbortSignal.any([stop.signal, this.#signal]));
  }

  stop(): void {
    this.#stop?.abort();
    this.#stop = undefined;
  }

  async #run(until: number, signal: AbortSignal): Promise<void> {
    // A single timer cannot be set for more than 24 days.
    for (let remaining; (remaining = until - this.#clock.now()) > 0 && !signal.aborted;) {
      await this.#clock.sleep(Math.min(remaining, DAY), signal);
    }
    if (!signal.aborted) this.#expired();
  }
}
