/**
 * Shares the thread between busy tunnels and everything else. One tunnel continues in each turn of
 * the event loop, so the length of a turn does not grow with their number.
 */

import { setImmediate } from "node:timers";
import { TokenBucket } from "../../../base/util/token_bucket.ts";

/**
 * The delay between turns while a change has priority, in milliseconds. A change needs dozens of
 * turns, and would otherwise wait for a tunnel in each.
 */
export const GIVE_WAY = 20;
/** Delays take at most a third of the time, so that constant changes cannot stop the traffic. */
const DELAYS = { perSecond: 1000 / GIVE_WAY / 3, burst: 25 };

/**
 * While immediates keep it busy, the runtime polls other sockets only every 61 turns
 * (https://docs.rs/tokio/latest/tokio/runtime/struct.Builder.html#method.event_interval). A short
 * timer makes it poll, so one is used after this many milliseconds.
 */
export const POLL_EVERY = 8;

export class Turns {
  readonly #waiting: (() => void)[] = [];
  readonly #delays = new TokenBucket(DELAYS);
  readonly #mustGiveWay: () => boolean;
  readonly #now: () => number;
  #polledAt = 0;

  constructor(mustGiveWay: () => boolean, now: () => number) {
    this.#mustGiveWay = mustGiveWay;
    this.#now = now;
  }

  /** Calls back in a later turn, in the order of the calls. */
  wait(proceed: () => void): void {
    if (this.#waiting.push(proceed) === 1) this.#schedule();
  }

  #schedule(): void {
    const now = this.#now();
    if (this.#mustGiveWay() && this.#delays.spend(now)) setTimeout(this.#afterTimer, GIVE_WAY);
    else if (now - this.#polledAt >= POLL_EVERY) setTimeout(this.#afterTimer, 1);
    else setImmediate(this.#next);
  }

  readonly #afterTimer = (): void => {
    this.#polledAt = this.#now();
    this.#next();
  };

  readonly #next = (): void => {
    const proceed = this.#waiting.shift()!;
    if (this.#waiting.length > 0) this.#schedule();
    proceed();
  };
}
