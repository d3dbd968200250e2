/**
 * Sends alerts to Alertmanager's API. Alertmanager keeps alerts in memory and lets them expire, so
 * each request carries the whole state, and is repeated while there is any.
 */
import { type Backoff, backoffDelay } from "../../base/util/backoff.ts";
import type { Clock } from "../../base/util/clock.ts";
import { wallTimeOf } from "../../base/util/monotonic_time.ts";
import { HttpCallError } from "../../core/net/http/json_call.ts";
import { withoutChatMarkup } from "./webhook.ts";
import { type Alert, ALERTS } from "../../base/model/alerts.ts";

/** Milliseconds between repeats. A restarted Alertmanager lacks the alerts for at most this long. */
export const REPEAT = 30_000;

/**
 * Milliseconds until Alertmanager resolves an alert that is not repeated. Resolved alerts are sent
 * for as long, so that one of the two ends every alert.
 */
export const LIFETIME = 300_000;

/** Maximum number of resolved alerts that are repeated. Older ones are left to expire. */
export const MAX_RESOLVED = 1000;

/** Milliseconds by which the two clocks may differ before times are corrected. */
const SKEW_TOLERANCE = 5000;

const RETRY: Backoff = { initial: 1000, max: REPEAT };

/** An item of the body of `POST /api/v2/alerts`. */
export interface PostableAlert {
  readonly labels: Readonly<Record<string, string>>;
  readonly annotations: { readonly summary: string; readonly description: string };
  readonly startsAt: string;
  readonly endsAt: string;
}

export interface AlertmanagerOptions {
  /**
   * Makes one attempt. Resolves to the server's time in milliseconds since the epoch, if it gave
   * one. Rejects with an `HttpCallError`.
   */
  readonly post: (alerts: PostableAlert[], signal: AbortSignal) => Promise<number | undefined>;
  /** A monotonic clock. */
  readonly clock: Clock;
  /** Returns a number from 0 to 1. */
  readonly random: () => number;
  /** Called after each attempt, with the reason if it failed. Must not throw. */
  readonly onResult: (failure?: string) => void;
}

interface Entry {
  readonly instance: string;
  readonly alert: Alert;
  /** When the alert resolved, in monotonic milliseconds. */
  readonly ended?: number;
}

/** Keeps an Alertmanager up to date. Disposing it leaves the firing alerts to expire there. */
export class Alertmanager implements AsyncDisposable {
  readonly #options: AlertmanagerOptions;
  readonly #end = new AbortController();
  /** Both maps are keyed by the fields that become labels. */
  #firing = new Map<string, Entry>();
  readonly #resolved = new Map<string, Entry>();
  #sending: Promise<void> | undefined;
  #isChanged = false;
  #failures = 0;
  #due = 0;
  /** The server's clock minus ours. A wrong clock would make alerts expire on arrival, or linger. */
  #skew = 0;

  constructor(options: AlertmanagerOptions) {
    this.#options = options;
  }

  /** Takes the firing alerts, and starts a request if one is due. Call it about once a second. */
  update(instance: string, alerts: readonly Alert[]): void {
    const now = this.#options.clock.now();
    this.#track(instance, alerts, now);
    const isDue = now >= this.#due || (this.#isChanged && this.#failures === 0);
    if (!isDue || this.#firing.size + this.#resolved.size === 0 || this.#end.signal.aborted) return;
    this.#sending ??= this.#send(now).finally(() => this.#sending = undefined);
  }

  /** Makes the next update send a request, because the destination has changed. */
  resend(): void {
    this.#isChanged = true;
    this.#failures = 0;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#end.abort();
    await this.#sending;
  }

  #track(instance: string, alerts: readonly Alert[], now: number): void {
    const before = this.#firing;
    this.#firing = new Map(
      alerts.map((alert) => [`${instance} ${alert.kind} ${alert.subject}`, { instance, alert }]),
    );
    for (const key of this.#firing.keys()) {
      this.#resolved.delete(key);
      if (!before.delete(key)) this.#isChanged = true;
    }
    for (const [key, entry] of before) {
      this.#resolved.set(key, { ...entry, ended: now });
      this.#isChanged = true;
    }
    for (const [key, { ended }] of this.#resolved) {
      if (now - ended! < LIFETIME && this.#resolved.size <= MAX_RESOLVED) break;
      this.#resolved.delete(key);
    }
  }

  async #send(now: number): Promise<void> {
    const { post, clock, random, onResult } = this.#options;
    const body = [...this.#firing.values(), ...this.#resolved.values()]
      .map((entry) => this.#postable(entry, now));
    this.#isChanged = false;
    try {
      const serverTime = await post(body, this.#end.signal);
      this.#failures = 0;
      this.#due = now + REPEAT;
      if (serverTime !== undefined) this.#correct(serverTime - wallTimeOf(clock.now()));
      onResult();
    } catch (error) {
      if (this.#end.signal.aborted) return;
      if (!(error instanceof HttpCallError)) throw error;
      this.#due = clock.now() + backoffDelay(++this.#failures, random(), RETRY);
      onResult(error.message);
    }
  }

  #correct(skew: number): void {
    if (Math.abs(skew - this.#skew) <= SKEW_TOLERANCE) return;
    this.#skew = skew;
    this.#isChanged = true;
  }

  #postable({ instance, alert, ended }: Entry, now: number): PostableAlert {
    const { kind, subject, since, message } = alert;
    const timestamp = (time: number) => new Date(wallTimeOf(time) + this.#skew).toISOString();
    const about = subject ? ` (${subject})` : "";
    return {
      labels: {
        alertname: `Pinnace${kind[0]!.toUpperCase()}${kind.slice(1)}`,
        instance,
        kind,
        severity: ALERTS[kind].severity,
        ...(subject && { subject: subject.toWellFormed() }),
      },
      annotations: {
        summary: withoutChatMarkup(`${instance}: ${ALERTS[kind].title}${about}`),
        description: withoutChatMarkup(message),
      },
      // Alertmanager rejects an alert that ends before it starts.
      startsAt: timestamp(Math.min(since, ended ?? now)),
      endsAt: timestamp(ended ?? now + LIFETIME),
    };
  }
}
