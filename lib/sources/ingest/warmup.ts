/**
 * After a start without stored state, this instance lacks the objects of its sources, and a peer
 * that was answered would delete them. _Warm-up_ withholds discovery responses until the expected
 * sources have synced, or their time limit has passed.
 */
import { plainCommand, type Suggest } from "../../base/util/shell.ts";
import { formatNames } from "../../core/convert/rules/names.ts";
import { type Clock, waitAtMost } from "../../base/util/clock.ts";
import type { Publisher } from "../../core/publish/publisher.ts";
import { SAVE_TIMEOUT } from "../../core/publish/publisher_status.ts";
import { type Expectation, expectedSources } from "./expected_sources.ts";
import { Expiry } from "./expiry.ts";
import type { SourceRules } from "./source_rules.ts";
import type { Sources } from "./sources.ts";
import type { Alert } from "../../base/model/alerts.ts";
import type { WarmupMarker } from "../../core/store/state_file.ts";

/** Interval at which unsaved sources are checked before the marker is updated, in milliseconds. */
const SAVE_POLL = 100;

export interface WarmupOptions {
  readonly clock: Clock;
  readonly marker: Pick<WarmupMarker, "load" | "save">;
  readonly sources: Pick<Sources, "find" | "status" | "isSaved">;
  readonly publisher: Pick<Publisher, "flushed">;
  /** Sets or clears the reason for withholding responses. Called only when it changes. */
  readonly withhold: (reason: string | undefined) => void;
}

/** Runs at most one warm-up per process. If it is disposed unfinished, the next start resumes. */
export class Warmup implements Disposable {
  readonly #options: WarmupOptions;
  readonly #end = new AbortController();
  readonly #timer: Expiry;
  readonly #synced = new Set<string>();
  /** When each expectation timed out, by label. */
  readonly #expired = new Map<string, number>();
  #unmet: readonly Expectation[] = [];
  #warming = false;
  #startedAt: number | undefined;
  #reason: string | undefined;
  #awaitsSave = false;

  constructor(options: WarmupOptions) {
    this.#options = options;
    this.#timer = new Expiry(options.clock, this.#end.signal, () => this.#update());
  }

  /**
   * Decides whether this start warms up. Call it after the sources are loaded and before a snapshot
   * is saved. `storedResources` counts the resources of the restored snapshot.
   */
  async load(storedResources: number): Promise<void> {
    const { marker, sources } = this.#options;
    const synced = await marker.load();
    this.#warming = synced !== undefined || storedResources + sources.status().length === 0;
    for (const name of synced ?? []) if (sources.find(name)) this.#synced.add(name);
    if (this.#warming) await this.#withinBudget(marker.save([...this.#synced]));
  }

  /** Applies new rules. Time limits count from the first call. */
  configure(rules: SourceRules): void {
    if (this.isOver) return;
    this.#startedAt ??= this.#options.clock.now();
    this.#unmet = expectedSources(rules);
    for (const name of this.#synced) this.#markMet(name);
    this.#update();
  }

  /** Records that a source has delivered its complete state. */
  synced(name: string): void {
    if (this.isOver || this.#synced.has(name)) return;
    this.#synced.add(name);
    this.#markMet(name);
    this.#update();
    if (this.#warming) void this.#updateMarker();
  }

  /** Records that a source's resources were removed. */
  forgotten(name: string): void {
    this.#synced.delete(name);
  }

  /** Returns an alert for each expected source that timed out and still has not synced. */
  alerts(suggest: Suggest = plainCommand): Alert[] {
    return Array.from(this.#expired, ([subject, since]) => ({
      kind: "warmupExpired",
      subject,
      since,
      message: `warm-up timed out before ${subject} synced, so peers may lack its services; ` +
        `check \`${suggest("sources", "list")}\`, ` +
        "or adjust `receive.expect` or the source's `warmup`",
    }));
  }

  [Symbol.dispose](): void {
    this.#end.abort();
  }

  /** Whether no source is awaited or missing any more. */
  get isOver(): boolean {
    return this.#end.signal.aborted || (!this.#warming && this.#expired.size === 0);
  }

  #markMet(name: string): void {
    const source = this.#options.sources.find(name);
    if (source !== undefined) this.#unmet = this.#unmet.filter(({ isMetBy }) => !isMetBy(source));
  }

  #update(): void {
    const labels = new Set(this.#unmet.map(({ label }) => label));
    for (const label of this.#expired.keys()) if (!labels.has(label)) this.#expired.delete(label);
    const startedAt = this.#startedAt;
    if (!this.#warming || startedAt === undefined) return;
    const now = this.#options.clock.now();
    for (const { label, limit } of this.#unmet) {
      if (now >= startedAt + limit) this.#expired.set(label, startedAt + limit);
      else this.#expired.delete(label);
    }
    const awaited = this.#unmet.filter(({ label }) => !this.#expired.has(label));
    if (awaited.length === 0) return void this.#finish();
    const limits = awaited.map(({ limit }) => limit);
    this.#timer.start(startedAt + Math.min(...limits));
    const longest = Math.max(...limits);
    const bound = longest === Infinity
      ? "no time limit"
      : `at most ${longest / 1000} s after the start`;
    const names = formatNames(awaited.map(({ label }) => label));
    this.#withhold(`warming up: waiting for ${names} to sync (${bound})`);
  }

  async #finish(): Promise<void> {
    this.#warming = false;
    this.#timer.stop();
    await Promise.all([
      this.#options.publisher.flushed(),
      this.#withinBudget(this.#updateMarker()),
    ]);
    if (!this.#end.signal.aborted) this.#withhold(undefined);
  }

  #withhold(reason: string | undefined): void {
    if (reason !== this.#reason) this.#options.withhold(this.#reason = reason);
  }

  /** Updates the marker only once the sources are saved, since a full disk still allows removal. */
  async #updateMarker(): Promise<void> {
    if (this.#awaitsSave) return;
    const { sources, clock, marker } = this.#options;
    const { signal } = this.#end;
    this.#awaitsSave = true;
    while (!sources.isSaved && !signal.aborted) await clock.sleep(SAVE_POLL, signal);
    this.#awaitsSave = false;
    if (sources.isSaved) await marker.save(this.#warming ? [...this.#synced] : undefined);
  }

  #withinBudget(saving: Promise<void>): Promise<void> {
    return waitAtMost(this.#options.clock, SAVE_TIMEOUT, saving);
  }
}
