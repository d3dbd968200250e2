/**
 * Polls files for changes. File system events would be faster, but a FIFO in a watched folder can
 * block closing the watch, and certificates and tokens tolerate the delay.
 */

export interface ContentWatchOptions {
  /** Polling interval, in milliseconds. */
  readonly poll: number;
  /** Checks the files for changed content. Calls do not overlap. Must not reject. */
  readonly check: () => Promise<void>;
}

/** Polls until disposed. Disposal waits for a check in progress. */
export class ContentWatch implements AsyncDisposable {
  readonly #options: ContentWatchOptions;
  #timer: ReturnType<typeof setTimeout> | undefined;
  #checking: Promise<void> | undefined;
  #again = false;
  #closed = false;

  constructor(options: ContentWatchOptions) {
    this.#options = options;
    this.#schedule();
  }

  /** Checks now, or again after the check in progress. Resolves when that check has finished. */
  check(): Promise<void> {
    if (this.#closed) return Promise.resolve();
    if (this.#checking !== undefined) this.#again = true;
    this.#checking ??= this.#run();
    return this.#checking;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#closed = true;
    clearTimeout(this.#timer);
    await this.#checking;
  }

  async #run(): Promise<void> {
    do {
      this.#again = false;
      await this.#options.check();
    } while (this.#again && !this.#closed);
    this.#checking = undefined;
  }

  #schedule(): void {
    this.#timer = setTimeout(async () => {
      await this.check();
      if (!this.#closed) this.#schedule();
    }, this.#options.poll);
  }
}
