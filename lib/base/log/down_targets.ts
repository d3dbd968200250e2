/** Tracks unreachable dial targets so that each cause of an outage is logged once. */

/**
 * A target that has neither failed nor connected this many milliseconds after its retry was due is
 * assumed to be no longer dialled.
 */
const EXPIRE_AFTER = 600_000;

/** Per outage, because a peer can give a different reason each time. */
const MAX_CAUSES = 10;

interface Outage {
  readonly until: number;
  readonly causes: Set<string>;
}

/** The set of targets that are down. Entries expire for targets such as removed replicas. */
export class DownTargets {
  readonly #now: () => number;
  /** By target, ordered by last failure. */
  readonly #outages = new Map<string, Outage>();

  /** `now` returns milliseconds from any origin. */
  constructor(now: () => number = () => performance.now()) {
    this.#now = now;
  }

  /** Records a failure to retry in `retryInMs`. Returns whether it only repeats an earlier one. */
  failed(target: string, reason: string, retryInMs: number): boolean {
    const now = this.#now();
    for (const [one, { until }] of this.#outages) {
      if (until > now) break;
      this.#outages.delete(one);
    }
    const causes = this.#outages.get(target)?.causes ?? new Set<string>();
    this.#outages.delete(target);
    this.#outages.set(target, { until: now + retryInMs + EXPIRE_AFTER, causes });
    // Ports, durations and IDs differ between attempts that fail for one cause.
    const cause = reason.replace(/\w+/g, (word) => /\d/.test(word) ? "" : word);
    const known = causes.has(cause) || causes.size >= MAX_CAUSES;
    if (!known) causes.add(cause);
    return known;
  }

  /** Records a successful connection. */
  up(target: string): void {
    this.#outages.delete(target);
  }

  /** Number of tracked targets. */
  get size(): number {
    return this.#outages.size;
  }
}
