/** Exponential delays for repeated events, which keep two peers out of a tight loop. */
import { type Backoff, backoffDelay } from "./backoff.ts";

/** Spaces out an event that should be rare. The caller supplies the time. */
export class Pacer {
  readonly #bounds: Backoff;
  #count = 0;
  #last = -Infinity;

  constructor(bounds: Backoff) {
    this.#bounds = bounds;
  }

  /**
   * Records an occurrence and returns how long to delay it, in milliseconds. The first is not
   * delayed, and the gap between later ones grows exponentially. A quiet period resets the delay.
   */
  delay(now: number): number {
    if (now - this.#last > 2 * this.#bounds.max) this.#count = 0;
    const pause = this.#count === 0 ? 0 : backoffDelay(this.#count, 0, this.#bounds);
    const at = this.#count === 0 ? now : Math.max(now, this.#last + pause);
    this.#count++;
    this.#last = at;
    return at - now;
  }

  /** Treats the next occurrence as the first. */
  reset(): void {
    this.#count = 0;
  }
}

/** Computes retry delays that grow with each failed attempt. The caller supplies the time. */
export class RetryBackoff {
  readonly #bounds: Backoff;
  #failed = 0;
  #last = -Infinity;

  constructor(bounds: Backoff) {
    this.#bounds = bounds;
  }

  /** Records a failure and returns the retry delay in milliseconds. A quiet period resets it. */
  fail(now: number): number {
    if (now - this.#last > 2 * this.#bounds.max) this.#failed = 0;
    this.#last = now;
    return backoffDelay(++this.#failed, 0, this.#bounds);
  }
}
