/**
 * Measures the queue on the way from the peer, by the times in its PINGs. Both directions share the
 * round trip, so without this each end would slow down for the other's transfers.
 */

/** How fast the two clocks may drift apart. */
const MAX_DRIFT = 1e-4;
/** A peer that has sent no probe for this long has no transfer running. */
const VALID_FOR = 1500;

/** Times are in milliseconds. */
export class InboundDelay {
  /** The least difference between the clocks, which is that of an empty queue. */
  #least = Infinity;
  #latest: { readonly at: number; readonly delay: number } | undefined;

  /** `sentAt` is the low 32 bits of the peer's clock. */
  record(sentAt: number, now: number): void {
    const difference = (now - sentAt) | 0;
    const drift = MAX_DRIFT * (now - (this.#latest?.at ?? now));
    this.#least = Math.min(this.#least + drift, difference);
    this.#latest = { at: now, delay: difference - this.#least };
  }

  at(now: number): number {
    const latest = this.#latest;
    return latest !== undefined && now - latest.at < VALID_FOR ? latest.delay : 0;
  }
}
