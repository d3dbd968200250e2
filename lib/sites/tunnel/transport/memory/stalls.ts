/** Bounds the memory of connections whose data waits for a reader, by resetting the longest stalled. */

import { MIB, type ProcessTally, Tally } from "./tally.ts";

/** For a process. Past it, transfers wait, and a stall that lasts {@link GRACE} is reset. */
const BUDGET = 256 * MIB;
/** In milliseconds. A healthy reader that is slower than its sender stalls often, but briefly. */
const GRACE = 2000;
/** Past this, there is no grace. */
const HARD_BUDGET = 384 * MIB;
/** For the connections of one site that have been stalled for {@link LONG_STALL} milliseconds. */
const LONG_STALL_BUDGET = 48 * MIB;
const LONG_STALL = 20_000;

export interface Evictable {
  evict(reason: string): void;
}

/** The stalled connections of one site. Times are in milliseconds. */
export class Stalls {
  /** Longest stalled first. */
  readonly #stalled = new Map<Evictable, { readonly since: number; readonly bytes: number }>();
  readonly #tally: Tally;

  constructor(process: ProcessTally) {
    this.#tally = new Tally(process);
  }

  get isFull(): boolean {
    return this.#tally.exceeds(BUDGET);
  }

  /** Starts a stall or updates its bytes. May evict any stalled connection. */
  set(connection: Evictable, bytes: number, now: number): void {
    const before = this.#stalled.get(connection) ?? { since: now, bytes: 0 };
    this.#stalled.set(connection, { since: before.since, bytes });
    this.#tally.add(bytes - before.bytes);
    for (const [longest, { since }] of this.#stalled) {
      const budget = now - since >= GRACE ? BUDGET : HARD_BUDGET;
      if (!this.#tally.exceeds(budget)) return;
      this.#evict(longest, budget);
    }
  }

  delete(connection: Evictable): void {
    const stall = this.#stalled.get(connection);
    if (stall === undefined) return;
    this.#stalled.delete(connection);
    this.#tally.add(-stall.bytes);
  }

  /** Call it about once a second. */
  review(now: number): void {
    const long = [...this.#stalled].filter(([, { since }]) => now - since >= LONG_STALL);
    let total = long.reduce((sum, [, { bytes }]) => sum + bytes, 0);
    for (const [connection, { bytes }] of long) {
      if (total <= LONG_STALL_BUDGET) return;
      total -= bytes;
      this.#evict(connection, LONG_STALL_BUDGET);
    }
  }

  #evict(connection: Evictable, budget: number): void {
    this.delete(connection);
    connection.evict(
      `its data was not being read, and such connections held more than ${budget / MIB} MiB`,
    );
  }
}
