/**
 * Bounds the output that quiet connections may have left in the kernel. An unread answer that fits
 * the send buffer blocks no write, so its connection cannot be told from an idle one.
 */

import type { Evictable } from "./stalls.ts";
import { MIB, type ProcessTally, Tally } from "./tally.ts";

/** For a process, together with its stalls. */
const BUDGET = 256 * MIB;
/** Stalls leave at least this much, so that they do not cost a few idle connections their place. */
const MIN_BUDGET = 64 * MIB;

/** The quiet connections of one site. */
export class QuietOutput {
  /** Longest quiet first. */
  readonly #bytes = new Map<Evictable, number>();
  readonly #tally: Tally;
  readonly #stalls: ProcessTally;

  constructor(process: ProcessTally, stalls: ProcessTally) {
    this.#tally = new Tally(process);
    this.#stalls = stalls;
  }

  /** Call it once a tick while the connection is quiet. May evict any quiet connection. */
  set(connection: Evictable, bytes: number): void {
    this.#tally.add(bytes - (this.#bytes.get(connection) ?? 0));
    this.#bytes.set(connection, bytes);
    const budget = Math.max(BUDGET - this.#stalls.bytes, MIN_BUDGET);
    while (this.#tally.exceeds(budget)) this.#evictLargest();
  }

  delete(connection: Evictable): void {
    this.#tally.add(-(this.#bytes.get(connection) ?? 0));
    this.#bytes.delete(connection);
  }

  #evictLargest(): void {
    const [largest] = this.#bytes.entries().reduce((most, next) => next[1] > most[1] ? next : most);
    this.delete(largest);
    largest.evict(
      `it was quiet after a large transfer, and more than ${BUDGET / MIB} MiB may have been unread`,
    );
  }
}
