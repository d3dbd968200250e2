/** Saves the latest value of something, one save at a time, and retries with backoff on failure. */
import { type Backoff, backoffDelay } from "../../base/util/backoff.ts";
import { errorMessage } from "../../base/util/error_message.ts";
import type { Snapshot } from "../snapshot/snapshot.ts";
import type { SaveOptions, SaveReport } from "./store.ts";
import { type Clock, waitAtMost } from "../../base/util/clock.ts";

const RETRY: Backoff = { initial: 1_000, max: 60_000 };

/** Time allowed for the final save on disposal, in milliseconds. */
const CLOSE_TIMEOUT = 2_000;

/** The result of a save within its time budget. `slow` means that it is still running or queued. */
export type SaveOutcome = "saved" | "failed" | "slow";

/** Times are in milliseconds since the epoch. */
export interface SaverStatus {
  /** The newest value known to be in the store. */
  readonly saved?: { readonly id: string; readonly at: number };
  /** The save in progress. */
  readonly running?: { readonly id: string; readonly since: number };
  /** The current series of consecutive failures. */
  readonly failing?: {
    readonly since: number;
    readonly failures: number;
    readonly message: string;
    /** Time of the next retry. Absent while an attempt is running. */
    readonly retryAt?: number;
  };
}

/** The callbacks must not throw. */
export interface SaverOptions<T = Snapshot, Report = SaveReport> {
  /** Default: 1 s to 60 s. */
  readonly retry?: Backoff;
  /** Stops the retries when aborted. Later calls still get one attempt each. */
  readonly signal?: AbortSignal;
  /** Awaited before each attempt, as a part of it. */
  readonly before?: ((value: T) => Promise<void>) | undefined;
  saved?(id: string, report: Report & { readonly ms: number }): void;
  saveFailed?(id: string, error: unknown, failing: NonNullable<SaverStatus["failing"]>): void;
}

/** The destination that a {@link Saver} writes to. */
export interface SaverStore<T, Report = SaveReport> {
  save(value: T, options: SaveOptions): Promise<Report>;
}

interface Job<T> {
  readonly value: T;
  readonly settle: (outcome: SaveOutcome | Promise<SaveOutcome>) => void;
}

/** Saves the most recently requested value. At most one save runs and at most one is queued. */
export class Saver<T extends { readonly id: string } = Snapshot, Report = SaveReport>
  implements AsyncDisposable {
  readonly #store: SaverStore<T, Report>;
  readonly #clock: Clock;
  readonly #options: SaverOptions<T, Report>;
  readonly #shutdown = new AbortController();
  #wake = new AbortController();
  #closing = false;
  /** The newest unsaved value. Stays set while its save is running. */
  #pending: Job<T> | undefined;
  #attempt: { readonly job: Job<T>; readonly outcome: Promise<SaveOutcome> } | undefined;
  #looping = false;
  #loop = Promise.resolve();
  #status: SaverStatus = {};
  /** Outcome of the first attempt at the most recently requested value. */
  #last = Promise.resolve<SaveOutcome>("saved");

  constructor(store: SaverStore<T, Report>, clock: Clock, options: SaverOptions<T, Report> = {}) {
    this.#store = store;
    this.#clock = clock;
    this.#options = options;
  }

  get status(): SaverStatus {
    return this.#status;
  }

  /** Records a value that is already in the store. */
  markSaved(id: string, at: number): void {
    this.#status = { ...this.#status, saved: { id, at } };
  }

  /** Replaces any queued value. Resolves after the first attempt at this value or a later one. */
  enqueue(value: T): Promise<SaveOutcome> {
    const { promise, resolve } = Promise.withResolvers<SaveOutcome>();
    if (this.#pending !== this.#attempt?.job) this.#pending?.settle(promise);
    this.#pending = { value, settle: resolve };
    this.#last = promise;
    // The default reason has a stack trace, which would retain the callers' data, such as a push.
    this.#wake.abort(null);
    if (!this.#looping) this.#loop = this.#run();
    return promise;
  }

  /** Like {@link enqueue}, but waits for at most `budget` milliseconds. */
  async save(value: T, budget: number): Promise<SaveOutcome> {
    void this.enqueue(value);
    return await this.#awaitOutcome(budget);
  }

  /** Resolves when no attempt is running. A retry may still be scheduled. */
  async idle(): Promise<void> {
    await this.#last;
    while (this.#attempt !== undefined) await this.#attempt.outcome;
  }

  /** Returns whether the last requested value is saved, waiting at most `budget` milliseconds. */
  async settled(budget: number): Promise<boolean> {
    return this.#pending === undefined || await this.#awaitOutcome(budget) === "saved";
  }

  async #awaitOutcome(budget: number): Promise<SaveOutcome> {
    const done = new AbortController();
    const timeout = this.#clock.sleep(budget, done.signal).then((): SaveOutcome => "slow");
    const outcome = await Promise.race([this.#last, timeout]);
    done.abort();
    return outcome;
  }

  async #run(): Promise<void> {
    this.#looping = true;
    while (this.#pending !== undefined && !this.#shutdown.signal.aborted) {
      const job = this.#pending;
      this.#attempt = { job, outcome: this.#try(job) };
      const outcome = await this.#attempt.outcome;
      this.#attempt = undefined;
      if (outcome === "saved" && this.#pending === job) this.#pending = undefined;
      job.settle(outcome);
      if (outcome === "saved" || this.#pending !== job) continue;
      if (this.#closing) break;
      await this.#pause();
      if (this.#options.signal?.aborted && this.#pending === job) break;
    }
    this.#looping = false;
  }

  async #try({ value }: Job<T>): Promise<SaveOutcome> {
    const since = this.#clock.now();
    const { failing, saved } = this.#status;
    const before = {
      ...(saved && { saved }),
      ...(failing && { failing: withoutRetryAt(failing) }),
    };
    this.#status = { ...before, running: { id: value.id, since } };
    try {
      if (this.#options.before) await this.#options.before(value);
      const report = await this.#store.save(value, { signal: this.#shutdown.signal });
      const at = this.#clock.now();
      this.#status = { saved: { id: value.id, at } };
      this.#options.saved?.(value.id, { ...report, ms: at - since });
      return "saved";
    } catch (error) {
      if (!this.#shutdown.signal.aborted) this.#fail(value, error, before);
      return "failed";
    }
  }

  #fail(value: T, error: unknown, before: SaverStatus): void {
    const failures = (before.failing?.failures ?? 0) + 1;
    const now = this.#clock.now();
    const failing = {
      since: before.failing?.since ?? now,
      failures,
      message: errorMessage(error),
      retryAt: now + backoffDelay(failures, 0, this.#options.retry ?? RETRY),
    };
    this.#status = { ...before, failing };
    this.#options.saveFailed?.(value.id, error, failing);
  }

  /** Waits until the next retry. A newer value, an abort or disposal ends the wait early. */
  async #pause(): Promise<void> {
    this.#wake = new AbortController();
    const delay = backoffDelay(
      this.#status.failing?.failures ?? 1,
      0,
      this.#options.retry ?? RETRY,
    );
    const { signal = this.#shutdown.signal } = this.#options;
    await this.#clock.sleep(delay, AbortSignal.any([this.#wake.signal, signal]));
  }

  /** Makes one last attempt at any unsaved value, and gives up after 2 s. */
  async [Symbol.asyncDispose](): Promise<void> {
    this.#closing = true;
    this.#wake.abort();
    await waitAtMost(this.#clock, CLOSE_TIMEOUT, this.#loop);
    this.#shutdown.abort(new DOMException("shutting down", "AbortError"));
  }
}

function withoutRetryAt(
  { since, failures, message }: NonNullable<SaverStatus["failing"]>,
): NonNullable<SaverStatus["failing"]> {
  return { since, failures, message };
}
