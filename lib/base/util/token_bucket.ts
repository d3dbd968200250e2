/** A token bucket rate limiter. */

/** A burst size and a sustained rate. */
export interface Rate {
  readonly burst: number;
  readonly perSecond: number;
}

/** A bucket of tokens that refills over time. The caller supplies the time. */
export class TokenBucket {
  readonly #rate: Rate;
  #tokens: number;
  #at = Infinity; // no time passes before the first use

  /** `tokens` is the initial number of tokens. */
  constructor(rate: Rate, tokens: number = rate.burst) {
    this.#rate = rate;
    this.#tokens = tokens;
  }

  /** Takes one token, or returns false if there is none. `now` is in milliseconds. */
  spend(now: number): boolean {
    this.#fill(now);
    if (this.#tokens < 1) return false;
    this.#tokens--;
    return true;
  }

  /** Takes tokens even if that causes a debt. Returns the milliseconds until it is repaid. */
  borrow(tokens: number, now: number): number {
    this.#fill(now);
    this.#tokens -= tokens;
    return Math.max(0, -this.#tokens * 1000 / this.#rate.perSecond);
  }

  /** Puts back a token that was taken. */
  refund(): void {
    this.#tokens++;
  }

  /** Resets the bucket to its burst size. */
  refill(): void {
    this.#tokens = this.#rate.burst;
  }

  #fill(now: number): void {
    const elapsed = Math.max(0, now - this.#at);
    this.#at = now;
    const { burst, perSecond } = this.#rate;
    this.#tokens = Math.min(burst, this.#tokens + elapsed * perSecond / 1000);
  }
}
