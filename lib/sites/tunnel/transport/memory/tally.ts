/** Counts bytes for a site and for its process. */

export const MIB = 1024 * 1024;

/**
 * The size to which Linux grows a socket's send buffer by default. It counts towards a container's
 * memory limit, and Deno can neither set nor read it.
 */
export const SOCKET_BUFFER = 4 * MIB;

export class ProcessTally {
  bytes = 0;
  /** The number of sites with any bytes. */
  sites = 0;
}

export class Tally {
  readonly #process: ProcessTally;
  #bytes = 0;

  constructor(process: ProcessTally) {
    this.#process = process;
  }

  get bytes(): number {
    return this.#bytes;
  }

  /** Takes an integer, which may be negative. */
  add(bytes: number): void {
    if (this.#bytes > 0) this.#process.sites--;
    this.#bytes += bytes;
    this.#process.bytes += bytes;
    if (this.#bytes > 0) this.#process.sites++;
  }

  /** Whether the process is past the budget, and this site has more than an equal part of it. */
  exceeds(budget: number): boolean {
    return this.#process.bytes > budget && this.#bytes > budget / this.#process.sites;
  }
}
