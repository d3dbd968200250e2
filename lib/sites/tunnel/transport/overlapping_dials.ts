/**
 * Keeps a slow dial running beside the next one. Its replica may be dead, or only busy with the
 * handshakes of a failover, and a new dial would then join the end of the same queue.
 */

import { type Clock, waitAtMost } from "../../../base/util/clock.ts";
import { TimeoutError } from "../../../core/net/connect_error.ts";
import { timedOut } from "./dial.ts";

/** In milliseconds. It also bounds the number of dials that overlap. */
const DIAL_TIMEOUT = 10_000;

/** The reason with which a dial is aborted when another has got through. */
export const SUPERSEDED = new Error("another dial has reached a receiver");

/** Calls `onGreeting` before it greets the receiver. Must not reject. */
export type Dial = (signal: AbortSignal, onGreeting: () => void) => Promise<void>;

export class OverlappingDials {
  readonly #clock: Clock;
  readonly #running = new Map<AbortController, Promise<void>>();
  #greeted: AbortController | undefined;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /**
   * Starts a dial, unless an earlier one is about to finish. Resolves with false if it is still
   * unanswered after `wait` milliseconds.
   */
  async run(dial: Dial, wait: number): Promise<boolean> {
    const attempt = this.#greeted ?? this.#start(dial);
    await waitAtMost(this.#clock, wait, this.#running.get(attempt)!);
    if (this.#greeted !== undefined) await this.settled();
    return !this.#running.has(attempt) && !(attempt.signal.reason instanceof TimeoutError);
  }

  async settled(): Promise<void> {
    await Promise.all(this.#running.values());
  }

  #start(dial: Dial): AbortController {
    const attempt = new AbortController();
    const timer = new AbortController();
    void this.#clock.sleep(DIAL_TIMEOUT, timer.signal).then(() => {
      if (!timer.signal.aborted) attempt.abort(timedOut(DIAL_TIMEOUT));
    });
    // The receiver may move traffic to a tunnel as soon as it is greeted, so the timeout ends there.
    const onGreeting = (): void => {
      if (attempt.signal.aborted) return;
      timer.abort();
      this.#greeted = attempt;
      for (const other of this.#running.keys()) if (other !== attempt) other.abort(SUPERSEDED);
    };
    const done = dial(attempt.signal, onGreeting).finally(() => {
      timer.abort();
      this.#running.delete(attempt);
      if (this.#greeted === attempt) this.#greeted = undefined;
    });
    this.#running.set(attempt, done);
    return attempt;
  }
}
