/**
 * Sizes the receive windows of streams. A window is memory that the peer may fill, so it starts
 * small, and grows from a shared budget while its reader keeps up.
 */

/** The window that every stream has without the budget, in bytes. It is HTTP/2's default. */
export const BASE_WINDOW = 65_535;
/** The most that one stream takes from the budget, in bytes: 40 MB/s at a 100 ms round trip. */
const MAX_EXTRA = 4 * 1024 * 1024;
/** A stream takes at most this part of the free budget, so that later streams also get some. */
const MAX_SHARE = 1 / 8;
/**
 * A window grows if a quarter of it is read within this time, and shrinks otherwise. That keeps the
 * queue on a slow link short. In milliseconds.
 */
const GROW_WITHIN = 500;

/** Bytes that windows may have beyond {@link BASE_WINDOW}. */
export class WindowBudget {
  #free: number;
  readonly #parent: WindowBudget | undefined;

  /** Bytes that are taken also count against `parent`. */
  constructor(bytes: number, parent?: WindowBudget) {
    this.#free = bytes;
    this.#parent = parent;
  }

  get free(): number {
    return Math.min(this.#free, this.#parent?.free ?? Infinity);
  }

  /** A negative number returns bytes. */
  take(bytes: number): void {
    this.#free -= bytes;
    this.#parent?.take(bytes);
  }
}

export class ReceiveWindow {
  readonly #budget: WindowBudget;
  #extra = 0;
  /** Bytes that were read since the last grant. */
  #read = 0;
  #grantedAt = -Infinity;

  constructor(budget: WindowBudget) {
    this.#budget = budget;
  }

  /** Records bytes that have left the process. Returns the bytes to grant to the peer, often 0. */
  read(bytes: number, clock: { now(): number }): number {
    this.#read += bytes;
    const read = this.#read;
    if (read < (BASE_WINDOW + this.#extra) / 4) return 0;
    const time = clock.now();
    const isFast = time - this.#grantedAt < GROW_WITHIN;
    const limit = Math.min(MAX_EXTRA, Math.floor((this.#budget.free + this.#extra) * MAX_SHARE));
    const wanted = isFast ? Math.min(limit, this.#extra + read) : 0;
    // A grant cannot be withdrawn, so a window shrinks by granting less than was read.
    const change = Math.max(wanted - this.#extra, -Math.floor(read / 2));
    this.#budget.take(change);
    this.#extra += change;
    this.#read = 0;
    this.#grantedAt = time;
    return read + change;
  }

  /** Returns the window to the budget. Call it when nothing is buffered any more. */
  release(): void {
    this.#budget.take(-this.#extra);
    this.#extra = 0;
  }
}
