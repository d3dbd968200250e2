/** Logs alerts and notifies the webhook when they fire and resolve. */
import type { Log, Logger } from "../log/log.ts";
import type { Settings } from "../model/settings.ts";
import { timestampOf } from "../base/monotonic_time.ts";
import { monotonicClock } from "../base/clock.ts";
import { type Alert, LOGGED_ALERTS } from "../publish/types.ts";
import { postJson } from "../net/http/json_call.ts";
import { Webhook } from "./webhook.ts";
import { httpTarget } from "../net/http/target.ts";

/** Milliseconds between alert checks. An alert that fires and resolves in between is missed. */
const POLL_INTERVAL = 1000;

export interface AlertingOptions {
  readonly log: Log;
  /** Absolute base folder for relative paths. */
  readonly folder: string;
  /** Returns all firing alerts. */
  readonly alerts: () => readonly Alert[];
}

/** Reports alerts from the first call of `configure` until it is disposed. */
export class Alerting implements AsyncDisposable {
  readonly webhook: Webhook;
  readonly #alerts: AlertingOptions["alerts"];
  readonly #logger: Logger;
  readonly #timer = setInterval(() => this.#poll(), POLL_INTERVAL);
  #settings: Settings | undefined;
  #firing = new Map<string, Alert>();

  constructor({ log, folder, alerts }: AlertingOptions) {
    this.#alerts = alerts;
    this.#logger = log.logger("alert");
    this.webhook = new Webhook({
      clock: monotonicClock,
      random: Math.random,
      post: async (notice, signal) => {
        const { webhook } = this.#settings!;
        if (webhook !== undefined) await postJson(httpTarget(webhook, folder), notice, signal);
      },
      onFailure: (error, dropped) => {
        if (dropped) this.#logger.error("webhook notification dropped", { error });
        else this.#logger.warn("webhook notification failed; retrying", { error });
      },
    });
  }

  /** Applies the settings. If the webhook URL changed, sends it the alerts already firing. */
  configure(settings: Settings): void {
    const isNew = settings.webhook?.url !== this.#settings?.webhook?.url;
    this.#settings = settings;
    if (isNew) this.#firing.forEach((alert) => this.#post("firing", alert));
  }

  async [Symbol.asyncDispose](): Promise<void> {
    clearInterval(this.#timer);
    await this.webhook[Symbol.asyncDispose]();
  }

  #poll(): void {
    if (this.#settings === undefined) return;
    const before = this.#firing;
    this.#firing = new Map(this.#alerts().map((one) => [`${one.kind} ${one.subject}`, one]));
    for (const [key, alert] of before) if (!this.#firing.has(key)) this.#report("resolved", alert);
    for (const [key, alert] of this.#firing) if (!before.has(key)) this.#report("firing", alert);
  }

  #report(status: "firing" | "resolved", alert: Alert): void {
    this.#post(status, alert);
    const { kind, subject, message: what } = alert;
    // Other alert kinds are logged at their origin, and so is each NACK.
    if (!LOGGED_ALERTS.some((one) => one === kind)) return;
    if (status === "resolved") this.#logger.info(status, { kind, subject });
    else if (kind !== "refused") this.#logger.warn(status, { kind, subject, what });
  }

  #post(status: "firing" | "resolved", alert: Alert): void {
    const { webhook, instance } = this.#settings!;
    if (webhook === undefined) return;
    // Chat services interpret markup in `text`, and a message can contain peer input.
    const plain = alert.message.replaceAll("<", "‹").replaceAll("@", "＠");
    this.webhook.send({
      id: crypto.randomUUID(),
      instance,
      status,
      ...alert,
      since: timestampOf(alert.since),
      text: `${instance}: ${alert.kind} is ${status}: ${plain}`,
    });
  }
}
