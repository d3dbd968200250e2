/** Tracks unreachable dial targets so that each outage is logged once. */

/**
 * A target that has neither failed nor connected this many milliseconds after its retry was due is
 * assumed to be no longer dialled.
 */
const EXPIRE_AFTER = 600_000;

/** The set of targets that are down. Entries expire for targets such as removed replicas. */
export class DownTargets {
  readonly #now: () => number;
  /** Expiry time by target, ordered by last failure. */
  readonly #expiries = new Map<string, number>();

  /** `now` returns milliseconds from any origin. */
  constructor(now: () => number = () => performance.now()) {
    this.#now = now;
  }

  /** Records a failure to retry in `retryInMs`. Returns whether the target was already down. */
  failed(target: string, retryInMs: number): boolean {
    const now = this.#now();
    for (const [one, until] of this.#expiries) {
      if (until > now) break;
      this.#expiries.delete(one);
    }
    const known = this.#expiries.delete(target);
    this.#expiries.set(target, now + retryInMs + EXPIRE_AFTER);
    return known;
  }

  /** Records a successful connection. */
  up(target: string): void {
    this.#expiries.delete(target);
  }

  /** Number of tracked targets. */
  get size(): number {
    return this.#expiries.size;
  }
}
