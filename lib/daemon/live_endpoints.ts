/** Runs the overlay, and loads the health checks when a service or the store first needs them. */
import type { CheckResults } from "../admin/checks.ts";
import { monotonicClock } from "../base/clock.ts";
import { mayHaveCheck } from "../health/check_marker.ts";
import type { HealthChecks } from "../health/health_checks.ts";
import { explain } from "../log/log.ts";
import { NewestInstances } from "../rollout/newest_instances.ts";
import { type EndpointEditor, Overlay, type OverlayInput } from "../rollout/overlay.ts";
import type { Rollout } from "../rollout/rollout.ts";
import type { SharedParts } from "./shared_parts.ts";
import type { Alert } from "../model/alerts.ts";
import type { HealthFile } from "../store/state_file.ts";
import type { WithdrawalCheck } from "../admin/blocked.ts";

export class LiveEndpoints implements AsyncDisposable {
  readonly overlay: Overlay;
  readonly #shared: SharedParts;
  readonly #file: HealthFile;
  readonly #withdrawals: () => WithdrawalCheck;
  #checks: HealthChecks | undefined;
  #loading: Promise<void> | undefined;
  /** The services that had a check before the checks were loaded. */
  readonly #waiting = new Set<string>();
  #closed = false;

  constructor(
    shared: SharedParts,
    rollout: Rollout,
    file: HealthFile,
    withdrawals: () => WithdrawalCheck,
  ) {
    this.#withdrawals = withdrawals;
    this.#shared = shared;
    this.#file = file;
    const health: EndpointEditor = {
      follow: (input, names) => this.#follow(input, names),
      edit: (name, snapshot) => this.#checks?.editor.edit(name, snapshot),
      editWorkloads: (snapshot) => this.#checks?.editor.editWorkloads(snapshot) ?? [],
    };
    const editors = [health, new NewestInstances()];
    this.overlay = new Overlay({ rollout, cache: shared.cache, editors, isEditable: mayHaveCheck });
  }

  /** Undefined until a service has had a check. */
  get results(): CheckResults | undefined {
    return this.#checks?.report;
  }

  /** Reads the saved health. Await it before the first publication. */
  async restore(): Promise<void> {
    const saved = await this.#file.load() ?? [];
    if (saved.length > 0) await (this.#loading ??= this.#load(saved));
  }

  /** Call it once, when the first load of the configuration has been published. */
  configLoaded(): void {
    this.#checks?.dropRestored();
  }

  alerts(): Alert[] {
    return this.#checks?.alerts() ?? [];
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#closed = true;
    await this.#loading;
    await this.#checks?.[Symbol.asyncDispose]();
  }

  /** Without saved state every endpoint starts as healthy, so serving need not wait for the load. */
  #follow(input: OverlayInput, names: ReadonlySet<string>): void {
    if (this.#closed) return;
    if (this.#checks !== undefined) return this.#checks.editor.follow(input, names);
    for (const services of new Set([input.newest, ...input.served].map((one) => one.services))) {
      for (const name of names) {
        const record = services.get(name);
        if (record !== undefined && mayHaveCheck(record)) this.#waiting.add(name);
      }
    }
    if (this.#waiting.size === 0) return;
    this.#loading ??= this.#load([]).catch((error) => {
      const logger = this.#shared.log.logger("health");
      logger.error("cannot start health checks; serving all endpoints", { error: explain(error) });
    });
  }

  async #load(saved: readonly unknown[]): Promise<void> {
    const { HealthChecks } = await import("../health/health_checks.ts");
    if (this.#closed) return;
    this.#checks = new HealthChecks({
      folder: this.#shared.folder,
      log: this.#shared.log.logger("health"),
      clock: monotonicClock,
      file: this.#file,
      saved,
      withdrawals: this.#withdrawals,
      refresh: (names, changedAt) => this.overlay.refresh(names, changedAt),
    });
    if (this.#waiting.size > 0) this.overlay.refresh(this.#waiting, monotonicClock.now());
    this.#waiting.clear();
  }
}
