/**
 * A token bucket: how many of something a peer may do at once and per second.
 *
 * @module
 */

/** How many at once, and how many a second after that. */
export interface Rate {
  readonly burst: number;
  readonly perSecond: number;
}

/** A bucket of tokens that fills again with time. The clock is the caller's. */
export class TokenBucket {
  readonly #rate: Rate;
  #tokens: number;
  #at: number | undefined;

  /** `tokens`: what it holds at first. */
  constructor(rate: Rate, tokens: number = rate.burst) {
    this.#rate = rate;
    this.#tokens = tokens;
  }

  /** Takes one token; false where there is none. `now` in milliseconds. */
  spend(now: number): boolean {
    this.#fill(now);
    if (this.#tokens < 1) return false;
    this.#tokens--;
    return true;
  }

  /** Takes tokens whether they are there or not; gives how long until none is owed. Milliseconds. */
  borrow(tokens: number, now: number): number {
    this.#fill(now);
    this.#tokens -= tokens;
    return Math.max(0, -this.#tokens * 1000 / this.#rate.perSecond);
  }

  /** Gives back a token that was taken. */
  refund(): void {
    this.#tokens++;
  }

  /** Fills the bucket. */
  refill(): void {
    this.#tokens = this.#rate.burst;
  }

  #fill(now: number): void {
    const elapsed = Math.max(0, now - (this.#at ?? now));
    this.#at = now;
    const { burst, perSecond } = this.#rate;
    this.#tokens = Math.min(burst, this.#tokens + elapsed * perSecond / 1000);
  }
}
