/** Repeats a name's DNS lookup, with a timeout. A system lookup may hang and is uncancellable. */
import type { Clock } from "../../../base/util/clock.ts";
import { untilAborted } from "../../../base/util/until_aborted.ts";
import { TimeoutError } from "../connect_error.ts";

/** Lookup timeout in milliseconds. */
const TIMEOUT = 10_000;

/** Resolves one name, with at most one lookup in flight. */
export class NameLookup {
  readonly #resolve: () => Promise<readonly string[]>;
  readonly #clock: Clock;
  #pending: Promise<readonly string[]> | undefined;

  constructor(resolve: () => Promise<readonly string[]>, clock: Clock) {
    this.#resolve = resolve;
    this.#clock = clock;
  }

  /**
   * Returns the distinct addresses. Rejects if there are none, on timeout, or with the signal's
   * reason. After a timeout, the next call waits for the same lookup if it is still running.
   */
  async find(signal: AbortSignal): Promise<readonly string[]> {
    const pending = this.#pending ??= this.#start();
    const waiting = new AbortController();
    const timeout = this.#clock.sleep(TIMEOUT, AbortSignal.any([signal, waiting.signal])).then(
      () => {
        throw new TimeoutError(`DNS lookup timed out after ${TIMEOUT / 1000} s`);
      },
    );
    timeout.catch(() => {}); // no longer awaited once the lookup finishes
    try {
      const found = await untilAborted(Promise.race([pending, timeout]), signal);
      if (found.length === 0) throw new Error("the name resolves to no address");
      return [...new Set(found)];
    } finally {
      waiting.abort();
    }
  }

  async #start(): Promise<readonly string[]> {
    try {
      return await this.#resolve();
    } finally {
      this.#pending = undefined;
    }
  }
}
