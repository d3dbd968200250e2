/** Logs alerts and notifies the webhook when they fire and resolve. */
import { explain, type Log, type Logger } from "../../base/log/log.ts";
import type { Settings, WebhookSettings } from "../../base/model/settings.ts";
import { timestampOf } from "../../base/util/monotonic_time.ts";
import { ALERTS_PATH, isAlertmanagerUrl } from "../../base/util/alertmanager_url.ts";
import { monotonicClock } from "../../base/util/clock.ts";
import { HttpCallError, postJson } from "../../core/net/http/json_call.ts";
import type { Alertmanager } from "./alertmanager.ts";
import { Webhook, withoutChatMarkup } from "./webhook.ts";
import { httpTarget } from "../../core/net/http/target.ts";
import { type Alert, ALERTS } from "../../base/model/alerts.ts";

/** Milliseconds between alert checks. An alert that fires and resolves in between is missed. */
const POLL_INTERVAL = 1000;

type Format = NonNullable<WebhookSettings["format"]>;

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
  readonly #folder: string;
  readonly #logger: Logger;
  readonly #timer = setInterval(() => this.#poll(), POLL_INTERVAL);
  #settings: Settings | undefined;
  #firing = new Map<string, Alert>();
  /** Resolves to undefined if its module cannot be loaded. */
  #alertmanager: Promise<Alertmanager | undefined> | undefined;

  constructor({ log, folder, alerts }: AlertingOptions) {
    this.#alerts = alerts;
    this.#folder = folder;
    this.#logger = log.logger("alert");
    this.webhook = new Webhook({
      clock: monotonicClock,
      random: Math.random,
      post: (notice, signal) => this.#call("pinnace", notice, signal),
      onFailure: (error, dropped) => {
        if (dropped) this.#logger.error("webhook notification dropped", { error });
        else this.#logger.warn("webhook notification failed; retrying", { error });
      },
    });
  }

  /** Applies the settings. A new URL or format gets the alerts that are already firing. */
  configure(settings: Settings): void {
    const [before, after] = [this.#settings?.webhook, settings.webhook];
    this.#settings = settings;
    if (after?.url === before?.url && formatOf(after) === formatOf(before)) return;
    this.#firing.forEach((alert) => this.#post("firing", alert));
    this.#alertmanager?.then((alertmanager) => alertmanager?.resend());
  }

  async [Symbol.asyncDispose](): Promise<void> {
    clearInterval(this.#timer);
    await this.webhook[Symbol.asyncDispose]();
    await (await this.#alertmanager)?.[Symbol.asyncDispose]();
  }

  #poll(): void {
    if (this.#settings === undefined) return;
    const before = this.#firing;
    this.#firing = new Map(this.#alerts().map((one) => [`${one.kind} ${one.subject}`, one]));
    for (const [key, alert] of before) if (!this.#firing.has(key)) this.#report("resolved", alert);
    for (const [key, alert] of this.#firing) if (!before.has(key)) this.#report("firing", alert);
    const { webhook, instance } = this.#settings;
    if (formatOf(webhook) !== "alertmanager") return;
    this.#alertmanager ??= this.#loadAlertmanager().catch((error) =>
      void this.#logger.error("cannot send alerts to Alertmanager", { error: explain(error) })
    );
    this.#alertmanager.then((alertmanager) =>
      alertmanager?.update(instance, [...this.#firing.values()])
    );
  }

  async #loadAlertmanager(): Promise<Alertmanager> {
    const { Alertmanager } = await import("./alertmanager.ts");
    let lastError: string | undefined;
    return new Alertmanager({
      clock: monotonicClock,
      random: Math.random,
      post: (alerts, signal) => this.#call("alertmanager", alerts, signal),
      onResult: (error) => {
        this.webhook.counts[error === undefined ? "delivered" : "failed"]++;
        // The attempts have no end, so only a change of their result is logged.
        if (error === lastError) return;
        lastError = error;
        if (error === undefined) this.#logger.info("Alertmanager accepts alerts again");
        else this.#logger.warn("cannot send alerts to Alertmanager; retrying", { error });
      },
    });
  }

  /**
   * Posts to the current URL, unless a reload has removed it or changed its format. Resolves to the
   * server's time.
   */
  async #call(format: Format, body: unknown, signal: AbortSignal): Promise<number | undefined> {
    const { webhook } = this.#settings!;
    if (webhook === undefined || formatOf(webhook) !== format) return undefined;
    const target = httpTarget(webhook, this.#folder);
    const { url } = target;
    if (format === "alertmanager" && url.pathname === "/") url.pathname = ALERTS_PATH;
    try {
      return await postJson(target, body, signal);
    } catch (error) {
      if (!(error instanceof HttpCallError)) throw error;
      throw new HttpCallError(error.message + remedyFor(format, url, error.status), error.status);
    }
  }

  #report(status: "firing" | "resolved", alert: Alert): void {
    this.#post(status, alert);
    const { kind, subject, message: what } = alert;
    if (ALERTS[kind].isLoggedAtOrigin) return;
    if (status === "resolved") this.#logger.info(status, { kind, subject });
    // Each NACK is already in the log.
    else if (kind !== "refused") this.#logger.warn(status, { kind, subject, what });
  }

  #post(status: "firing" | "resolved", alert: Alert): void {
    const { webhook, instance } = this.#settings!;
    if (formatOf(webhook) !== "pinnace") return;
    this.webhook.send({
      id: crypto.randomUUID(),
      instance,
      status,
      ...alert,
      since: timestampOf(alert.since),
      text: `${instance}: ${alert.kind} is ${status}: ${withoutChatMarkup(alert.message)}`,
    });
  }
}

function formatOf(webhook: WebhookSettings | undefined): Format | undefined {
  return webhook && (webhook.format ?? "pinnace");
}

/** Returns the end of an error message, if the URL and the format do not seem to match. */
function remedyFor(format: Format, url: URL, status: number | undefined): string {
  if (status === undefined || status >= 500 || status === 401 || status === 403) return "";
  if (format === "pinnace") {
    return isAlertmanagerUrl(url) ? "; for Alertmanager, set `alerts.format: alertmanager`" : "";
  }
  return url.pathname.endsWith(ALERTS_PATH) ? "" : `; the URL should end in ${ALERTS_PATH}`;
}
