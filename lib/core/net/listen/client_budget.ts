/**
 * The processing time that one client may use. Amounts are the milliseconds in which its rate,
 * `limits.clientTime`, restores them.
 *
 * The burst is small, because the client spends it ahead of others. The reserve is spent in spare
 * time. It grows with the number of connections, so that peers behind one address can all connect
 * and subscribe at once.
 */

/** The burst holds this many milliseconds of the rate. Its debt is at most as large. */
const BURST = 1000;

/** The reserve holds this many milliseconds of the rate, and some more for each connection. */
const [RESERVE, RESERVE_PER_CONNECTION] = [10_000, 100];

/** The reserve refills at the rate, and at the rate again for this many connections. */
const CONNECTIONS_PER_RATE = 1000;

/** Two token buckets that are charged together. The caller supplies the time. */
export class ClientBudget {
  /** The open connections. */
  connections = 0;
  /** The most connections since the reserve was last full, so that reconnecting adds nothing. */
  #peak = 0;
  /** The amount used of each bucket. */
  #burst = 0;
  #reserve = 0;
  #at = -Infinity;

  /** Whether the client's input may be processed on arrival. */
  hasBurst(now: number): boolean {
    this.refill(now);
    return this.#burst < BURST;
  }

  /** Whether the client may use the thread's spare time. */
  hasReserve(now: number): boolean {
    this.refill(now);
    return this.#reserve < this.#reserveSize;
  }

  /** Whether forgetting this budget would change nothing. */
  isFull(now: number): boolean {
    this.refill(now);
    return this.#burst === 0 && this.#reserve === 0;
  }

  /** Takes from both buckets, as of the last refill. A negative cost is a refund. */
  charge(cost: number): void {
    this.#burst = Math.max(0, Math.min(this.#burst + cost, 2 * BURST));
    this.#reserve = Math.max(0, Math.min(this.#reserve + cost, this.#reserveSize + BURST));
  }

  /** Credits the time since the last call. Every query does so. */
  refill(now: number): void {
    const elapsed = now - this.#at;
    this.#at = now;
    const speed = 1 + this.connections / CONNECTIONS_PER_RATE;
    this.#burst = Math.max(0, this.#burst - elapsed);
    this.#reserve = Math.max(0, this.#reserve - elapsed * speed);
    this.#peak = Math.max(this.connections, this.#reserve === 0 ? 0 : this.#peak);
  }

  get #reserveSize(): number {
    return RESERVE + RESERVE_PER_CONNECTION * this.#peak;
  }
}
