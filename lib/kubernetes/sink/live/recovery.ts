/**
 * After an outage of the API server, istiod takes a while to resume its watches. This computes that
 * period, the "recovery", during which some changes wait. Has no I/O or clock.
 */

/**
 * The longest wait of a watch before its next attempt, in milliseconds: 30 s and as much jitter.
 * https://github.com/kubernetes/client-go/blob/master/tools/cache/reflector.go
 */
export const RECOVERY_TIME = 60_000;

/** A link that keeps failing must not delay a change for longer. Milliseconds. */
const MAX_RECOVERY_TIME = 300_000;

/** Times on the sink's clock. */
export interface Recovery {
  readonly start: number;
  readonly end: number;
}

/** Follows the connections of one sink. */
export class Outages {
  #latest: Recovery | undefined;
  #isDown = false;
  /** The time for which the sink has been connected since it last completed a recovery. */
  #waited = 0;

  /** Call it for each attempt to connect. */
  connecting(now: number): Recovery | undefined {
    if (!this.#isDown) return this.#latest;
    this.#isDown = false;
    const duration = Math.min(RECOVERY_TIME, MAX_RECOVERY_TIME - this.#waited);
    return this.#latest = { start: now, end: now + duration };
  }

  /** `hasAnswered` tells whether the server answered at all since {@link connecting}. */
  failed(now: number, hasAnswered: boolean): void {
    this.#isDown = true;
    if (this.#latest === undefined || !hasAnswered) return;
    const { start, end } = this.#latest;
    this.#waited = now >= end ? 0 : this.#waited + now - start;
  }
}
