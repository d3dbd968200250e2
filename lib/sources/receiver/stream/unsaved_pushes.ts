/**
 * A receiver rejects a valid push if it cannot save it. Sources do not resend a rejected push on
 * the same stream, whatever the status code, but all resend after reconnecting. This file therefore
 * closes the stream after a backoff, unless a later push is saved first.
 */
import type { Clock } from "../../../base/util/clock.ts";
import type { RetryBackoff } from "../../../base/util/pace.ts";

export interface UnsavedPushesOptions {
  readonly clock: Clock;
  /** The backoff before the stream is closed. Outlives the stream. */
  readonly retries: RetryBackoff;
  /** Aborted when the stream ends. */
  readonly signal: AbortSignal;
  readonly end: (reason: string) => void;
}

export class UnsavedPushes {
  readonly #options: UnsavedPushesOptions;
  readonly #collections = new Set<string>();
  #waiting: AbortController | undefined;

  constructor(options: UnsavedPushesOptions) {
    this.#options = options;
  }

  /** Records that the latest push of this collection could not be saved. */
  add(collection: string, reason: string): void {
    this.#collections.add(collection);
    if (this.#waiting !== undefined) return;
    const { clock, retries, signal, end } = this.#options;
    this.#waiting = new AbortController();
    const either = AbortSignal.any([this.#waiting.signal, signal]);
    clock.sleep(retries.fail(clock.now()), either).then(() => {
      if (!either.aborted) end(`reconnect and resend: ${reason}`);
    });
  }

  /** Records that the latest push of this collection is saved. */
  delete(collection: string): void {
    this.#collections.delete(collection);
    if (this.#collections.size > 0) return;
    this.#waiting?.abort();
    this.#waiting = undefined;
  }
}
