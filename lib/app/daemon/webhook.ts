/** Delivers webhook notifications in order, retrying each until accepted or out of attempts. */
import type { Clock } from "../../base/util/clock.ts";
import { type Backoff, backoffDelay } from "../../base/util/backoff.ts";
import { HttpCallError } from "../../core/net/http/json_call.ts";

/** Maximum number of queued notifications. Beyond it, the oldest is dropped. */
export const MAX_QUEUED = 100;

/** Maximum attempts per notification. Together they take about ten minutes. */
export const MAX_ATTEMPTS = 20;

const RETRY: Backoff = { initial: 1000, max: 60_000 };

export interface WebhookOptions {
  /** Makes one attempt at the currently configured URL. Rejects with an `HttpCallError`. */
  readonly post: (notice: unknown, signal: AbortSignal) => Promise<unknown>;
  readonly clock: Clock;
  /** Returns a number from 0 to 1. */
  readonly random: () => number;
  /** Called when an attempt fails or a notification is dropped. Must not throw. */
  readonly onFailure: (reason: string, dropped: boolean) => void;
}

/** A bounded delivery queue for a webhook. Disposing it discards the queued notifications. */
export class Webhook implements AsyncDisposable {
  /** Counts of delivered and dropped notifications, and of failed attempts. */
  readonly counts = { delivered: 0, failed: 0, dropped: 0 };
  readonly #options: WebhookOptions;
  readonly #queue: unknown[] = [];
  readonly #end = new AbortController();
  #running: Promise<void> | undefined;

  constructor(options: WebhookOptions) {
    this.#options = options;
  }

  /** Queues a notification and returns immediately. */
  send(notice: unknown): void {
    if (this.#end.signal.aborted) return;
    if (this.#queue.push(notice) > MAX_QUEUED) {
      this.#queue.shift();
      this.#drop(`more than ${MAX_QUEUED} notifications are queued`);
    }
    this.#running ??= this.#run();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#queue.length = 0;
    this.#end.abort();
    await this.#running;
  }

  async #run(): Promise<void> {
    while (this.#queue.length > 0) await this.#deliver(this.#queue.shift());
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
        if (attempt === MAX_ATTEMPTS || isPermanent(error)) return this.#drop(error.message);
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

/** Disarms the links and mentions that chat services would find in a peer's input. */
export function withoutChatMarkup(text: string): string {
  return text.replaceAll("<", "‹").replace(/(?<![A-Za-z0-9])@/g, "＠");
}

/**
 * Whether the webhook rejected the notification itself. Other errors are retried, because a token
 * or URL may be corrected in the meantime.
 */
function isPermanent({ status = 0 }: HttpCallError): boolean {
  return [400, 413, 415, 422].includes(status);
}
