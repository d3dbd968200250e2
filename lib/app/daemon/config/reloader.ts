/** Runs configuration loads one at a time and passes each result to the publisher. */
import { systemSlices } from "../../../base/util/slices.ts";
import type { ConfigLoader } from "../../../core/config/worker/loader.ts";
import type { LoadResult } from "../../../core/config/worker/messages.ts";
import type { Events } from "../../../core/config/watch/watch_messages.ts";
import type { Finding } from "../../../base/model/finding.ts";
import type { Publisher } from "../../../core/publish/publisher.ts";

/** The result of the last load, for status and metrics. */
export interface ReloadState {
  /** Milliseconds since the epoch. */
  readonly at: number;
  readonly ok: boolean;
  readonly durationMs: number;
  readonly findings: readonly Finding[];
}

export interface ReloaderOptions {
  readonly loader: Pick<ConfigLoader, "load" | "loadEarly">;
  readonly publisher: Pick<Publisher, "takeInSlices">;
  /** Returns milliseconds since the epoch. */
  readonly now: () => number;
  /** Called after the publisher has applied each load. Must not throw. */
  readonly onLoaded: (result: LoadResult, state: ReloadState) => void;
}

/** Loads on request. Requests that arrive during a load are coalesced into one further load. */
export class Reloader {
  readonly #options: ReloaderOptions;
  #state: ReloadState | undefined;
  #lastId = -1;
  /** The latest findings with lines and columns. They may arrive before their load's result. */
  #positioned: { readonly id: number; readonly findings: readonly Finding[] } | undefined;
  #running: Promise<void> | undefined;
  #pendingSince: number | undefined;

  constructor(options: ReloaderOptions) {
    this.#options = options;
  }

  /** The result of the last load. */
  get state(): ReloadState | undefined {
    return this.#state;
  }

  /** Whether a load is running or has not reached the publisher yet. */
  get isBusy(): boolean {
    return this.#running !== undefined;
  }

  /**
   * Ensures that a load starts after this call. `changedAt` is when the change was detected, in
   * milliseconds since the epoch. Rejects with an AbortError if the loader is closed in the
   * meantime.
   */
  reload(changedAt: number): Promise<void> {
    this.#pendingSince = Math.min(changedAt, this.#pendingSince ?? changedAt);
    return this.#running ??= this.#run().finally(() => this.#running = undefined);
  }

  /**
   * Runs {@link ConfigLoader.loadEarly} unless a load is running, and returns whether it produced a
   * result. Rejects as {@link reload} does.
   */
  async reloadEarly(changedAt: number, events: Events, confirm: () => boolean): Promise<boolean> {
    if (this.#running !== undefined) return false;
    const loading = this.#options.loader.loadEarly(events, confirm);
    const run = async () => {
      const result = await loading;
      if (result !== undefined) await this.#applyOrRecover(result, changedAt);
      await this.#run();
    };
    await (this.#running = run().finally(() => this.#running = undefined));
    return await loading !== undefined;
  }

  /**
   * Records a load's findings with lines and columns, and returns whether that load is the last one
   * applied. If it has not been applied yet, the findings become part of its state later.
   */
  setPositions(id: number, findings: readonly Finding[]): boolean {
    this.#positioned = { id, findings };
    if (id !== this.#lastId || this.#state === undefined) return false;
    this.#state = { ...this.#state, findings };
    return true;
  }

  async #run(): Promise<void> {
    while (this.#pendingSince !== undefined) {
      const changedAt = this.#pendingSince;
      this.#pendingSince = undefined;
      await this.#applyOrRecover(await this.#options.loader.load(), changedAt);
    }
  }

  async #applyOrRecover(result: LoadResult, changedAt: number): Promise<void> {
    try {
      await this.#apply(result, changedAt);
    } catch (error) {
      // The changes do not apply to the publisher's state. A full load recovers whatever the cause.
      if (!(error instanceof RangeError || error instanceof TypeError)) throw error;
      await this.#apply(await this.#options.loader.load({ full: true }), changedAt);
    }
  }

  async #apply(result: LoadResult, changedAt: number): Promise<void> {
    const { publisher, now, onLoaded } = this.#options;
    const { full, causes } = result;
    await systemSlices(0).finish(publisher.takeInSlices(result, { changedAt, full, causes }));
    this.#lastId = result.id;
    this.#state = {
      at: now(),
      ok: result.ok,
      durationMs: result.stats.totalMs,
      findings: this.#positioned?.id === result.id ? this.#positioned.findings : result.findings,
    };
    onLoaded(result, this.#state);
  }
}
