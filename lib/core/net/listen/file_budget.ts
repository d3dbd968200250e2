/**
 * Measures how many connections fit the open file limit. The program's permissions do not let it
 * read the limit, so it opens descriptors ahead of its connections until the system refuses one.
 * A process with few connections measures nothing.
 */
import process from "node:process";
import { NULL_DEVICE } from "../../../base/util/free_descriptors.ts";
import { ACCEPT_BATCH, connectionsWithin, MIN_CONNECTIONS, openFileLimit } from "./open_files.ts";

/** The most descriptors that one scan opens. A thousand take about 7 ms. */
const MAX_SCAN = 2048;

/** Once the limit is known, scans and connections leave this many descriptors to other threads. */
const UNTOUCHED = 32;

/** Free descriptors are counted once connections take this fraction of the limit. */
const BUSY_SHARE = 1 / 16;

/** The least time between two counts, in milliseconds, and the most descriptors that one opens. */
const RECOUNT = { interval: 1000, most: 1024 };

/** The descriptors that the connections of a process may use. */
export class FileBudget {
  #limit: number | undefined;
  /** The number of connections at which the search for the limit continues. */
  #searchAt = MIN_CONNECTIONS;
  /** The connections that fitted beside stores, health checks and the like at the last count. */
  #room = Infinity;
  #countedAt = -Infinity;

  /**
   * Returns the open file limit, or Infinity while it is far above this many connections.
   * Returns 0 if too few descriptors are free to find it.
   */
  limit(connections: number): number {
    this.#limit ??= openFileLimit();
    if (this.#limit === Infinity && connections >= this.#searchAt) return this.#search(connections);
    return this.#limit;
  }

  /** Returns how many connections may be open. `connections` returns how many are. */
  capacity(connections: () => number): number {
    const limit = this.limit(connections());
    if (limit === 0) return MIN_CONNECTIONS;
    const isBusy = connections() >= limit * BUSY_SHARE || this.#room < connectionsWithin(limit);
    if (isBusy && performance.now() - this.#countedAt >= RECOUNT.interval) {
      this.#countedAt = performance.now();
      // In this turn, a batch of accepted sockets may be open but not yet admitted or refused.
      setTimeout(() => this.#count(connections(), limit));
    }
    return Math.min(connectionsWithin(limit), this.#room);
  }

  /** Scans well past the next search, so that the limit is found while there is still room. */
  #search(connections: number): number {
    const { free, end } = scan(Math.min(2 * ACCEPT_BATCH + 4 * connections, MAX_SCAN), Infinity);
    // In a shortage, the few free numbers may be gaps far below the limit. The next call tries again.
    if (free < UNTOUCHED) return 0;
    this.#searchAt = connections + Math.min(connections, MAX_SCAN / 2);
    this.#limit = end;
    return end;
  }

  #count(connections: number, limit: number): void {
    const { free, end } = scan(RECOUNT.most, limit - UNTOUCHED);
    const room = Math.max(MIN_CONNECTIONS, connections + free - ACCEPT_BATCH);
    this.#room = end === Infinity ? Infinity : room;
  }
}

/** Descriptors belong to the process, so all of its ports share one budget. */
export const processFiles: FileBudget = new FileBudget();

/**
 * Opens up to `most` descriptors with numbers under `below`, and closes them. The system always
 * gives the lowest free number. `end` is the number at which they ran out, or else Infinity.
 */
function scan(most: number, below: number): { free: number; end: number } {
  const { openSync, closeSync } = process.getBuiltinModule("node:fs"); // Deno's API hides the number
  const opened: number[] = [];
  try {
    while (opened.length < most) {
      const descriptor = openSync(NULL_DEVICE, "r");
      opened.push(descriptor);
      if (descriptor >= below) return { free: opened.length - 1, end: below };
    }
    return { free: most, end: Infinity };
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== "EMFILE") return { free: most, end: Infinity };
    return { free: opened.length, end: (opened.at(-1) ?? -1) + 1 };
  } finally {
    for (const descriptor of opened) closeSync(descriptor);
  }
}
