/**
 * Delivers notices to a webhook: in their order, each until it is taken or has been tried often enough.
 *
 * @module
 */
import type { Clock } from "../base/clock.ts";
import { type Backoff, backoffDelay } from "../base/backoff.ts";
import { HttpCallError } from "../net/http/json_call.ts";

/** Notices that may wait; beyond that the oldest is dropped. */
export const MOST_WAITING = 100;

/** Attempts at one notice: together they last about ten minutes. */
export const ATTEMPTS = 20;

const RETRY: Backoff = { first: 1000, most: 60_000 };

/** What a {@link Webhook} works with. */
export interface WebhookOptions {
  /** One attempt, at where the webhook is now. Rejects with an `HttpCallError`. */
  readonly post: (notice: unknown, signal: AbortSignal) => Promise<void>;
  readonly clock: Clock;
  /** From 0 to 1. */
  readonly random: () => number;
  /** Told why a notice was not taken, and whether it is given up. Must not throw. */
  readonly onFailure: (reason: string, dropped: boolean) => void;
}

/** A bounded queue before a webhook. Disposing it gives up what waits. */
export class Webhook implements AsyncDisposable {
  /** Notices that were taken and given up, and attempts that failed. */
  readonly counts = { delivered: 0, failed: 0, dropped: 0 };
  readonly #options: WebhookOptions;
  readonly #waiting: unknown[] = [];
  readonly #end = new AbortController();
  #running: Promise<void> | undefined;

  constructor(options: WebhookOptions) {
    this.#options = options;
  }

  /** Has a notice delivered; waits for nothing. */
  send(notice: unknown): void {
    if (this.#end.signal.aborted) return;
    if (this.#waiting.push(notice) > MOST_WAITING) {
      this.#waiting.shift();
      this.#drop(`more than ${MOST_WAITING} wait`);
    }
    this.#running ??= this.#run();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#waiting.length = 0;
    this.#end.abort();
    await this.#running;
  }

  async #run(): Promise<void> {
    while (this.#waiting.length > 0) await this.#deliver(this.#waiting.shift());
    this.#running = undefined;
  }

  async #deliver(notice: unknown): Promise<void> {
    const { post, clock, random, onFailure } = this.#options;
    const { signal } = this.#end;
    for (let attempt = 1; !signal.aborted; attempt++) {
      try {
        await post(notice, signal);
        this.counts.delivered++;
        return;
      } catch (error) {
        if (signal.aborted) return;
        if (!(error instanceof HttpCallError)) throw error;
        this.counts.failed++;
        if (attempt === ATTEMPTS || isHopeless(error)) return this.#drop(error.message);
        onFailure(error.message, false);
      }
      await clock.sleep(backoffDelay(attempt, random(), RETRY), signal);
    }
  }

  #drop(reason: string): void {
    this.counts.dropped++;
    this.#options.onFailure(reason, true);
  }
}

/** The notice itself is refused; a token or a URL, in contrast, may be corrected meanwhile. */
function isHopeless({ status = 0 }: HttpCallError): boolean {
  return [400, 413, 415, 422].includes(status);
}
