/**
 * Tracks unreachable dial targets so that each outage is logged once.
 *
 * @module
 */

/**
 * A target that has neither failed nor connected this many milliseconds after its retry was due is
 * assumed to be no longer dialled.
 */
const FORGET_AFTER = 600_000;

/** The set of targets that are down. Entries expire for targets such as removed replicas. */
export class KnownDown {
  readonly #now: () => number;
  /** Expiry time by target, ordered by last failure. */
  readonly #until = new Map<string, number>();

  /** `now` returns milliseconds from any origin. */
  constructor(now: () => number = () => performance.now()) {
    this.#now = now;
  }

  /**
   * Records a failure to be retried in `retryInMs`. Returns whether the target was already down.
   */
  failed(who: string, retryInMs: number): boolean {
    const now = this.#now();
    for (const [one, until] of this.#until) {
      if (until > now) break;
      this.#until.delete(one);
    }
    const known = this.#until.delete(who);
    this.#until.set(who, now + retryInMs + FORGET_AFTER);
    return known;
  }

  /** Records a successful connection. */
  up(who: string): void {
    this.#until.delete(who);
  }

  /** Number of tracked targets. */
  get size(): number {
    return this.#until.size;
  }
}
