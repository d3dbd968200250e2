/**
 * Alerts as they begin and end: a line in the log, and a notice to the webhook.
 *
 * @module
 */
import type { Log, Logger } from "../log/log.ts";
import type { Settings } from "../model/settings.ts";
import { wallTimeOf } from "../base/monotonic_time.ts";
import { monotonicClock } from "../base/clock.ts";
import { type Alert, LOGGED_ALERTS } from "../publish/publishing.ts";
import { postJson } from "../net/http/json_call.ts";
import { Webhook } from "./webhook.ts";
import { httpTarget } from "../net/http/target.ts";

/** How often alerts are looked at; one that comes and goes in between is told to nobody. Milliseconds. */
const EVERY = 1000;

/** What {@link Alerting} works with. */
export interface AlertingOptions {
  readonly log: Log;
  /** Folder that relative paths start from. Absolute. */
  readonly folder: string;
  /** All that there are now. */
  readonly alerts: () => readonly Alert[];
}

/** Tells of alerts, from when it is configured until it is disposed. */
export class Alerting implements AsyncDisposable {
  readonly webhook: Webhook;
  readonly #alerts: AlertingOptions["alerts"];
  readonly #logger: Logger;
  readonly #timer = setInterval(() => this.#look(), EVERY);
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
        if (dropped) this.#logger.error("a notice to the webhook is given up", { error });
        else this.#logger.warn("the webhook took no notice; it is tried again", { error });
      },
    });
  }

  /** Takes the settings in force. A webhook that is new is told what is firing already. */
  configure(settings: Settings): void {
    const isNew = settings.webhook?.url !== this.#settings?.webhook?.url;
    this.#settings = settings;
    if (isNew) this.#firing.forEach((alert) => this.#post("firing", alert));
  }

  async [Symbol.asyncDispose](): Promise<void> {
    clearInterval(this.#timer);
    await this.webhook[Symbol.asyncDispose]();
  }

  #look(): void {
    if (this.#settings === undefined) return;
    const before = this.#firing;
    this.#firing = new Map(this.#alerts().map((one) => [`${one.kind} ${one.subject}`, one]));
    for (const [key, alert] of before) if (!this.#firing.has(key)) this.#tell("resolved", alert);
    for (const [key, alert] of this.#firing) if (!before.has(key)) this.#tell("firing", alert);
  }

  #tell(status: "firing" | "resolved", alert: Alert): void {
    this.#post(status, alert);
    const { kind, subject, message: what } = alert;
    // The others are logged where they come about, and so is each refusal.
    if (!LOGGED_ALERTS.some((one) => one === kind)) return;
    if (status === "resolved") this.#logger.info(status, { kind, subject });
    else if (kind !== "refused") this.#logger.warn(status, { kind, subject, what });
  }

  #post(status: "firing" | "resolved", alert: Alert): void {
    const { webhook, instance } = this.#settings!;
    if (webhook === undefined) return;
    // Chat services read markup in `text`, and peers have a say in messages.
    const plain = alert.message.replaceAll("<", "‹").replaceAll("@", "＠");
    this.webhook.send({
      id: crypto.randomUUID(),
      instance,
      status,
      ...alert,
      since: new Date(wallTimeOf(alert.since)).toISOString(),
      text: `${instance}: ${alert.kind} is ${status}: ${plain}`,
    });
  }
}
