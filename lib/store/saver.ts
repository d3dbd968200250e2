/**
 * Saves the latest value of something, one save at a time, and retries with backoff on failure.
 *
 * @module
 */
import { type Backoff, backoffDelay } from "../base/backoff.ts";
import { errorMessage } from "../base/error_message.ts";
import type { Snapshot } from "../snapshot/snapshot.ts";
import type { SaveOptions, SaveReport } from "./store.ts";
import type { Clock } from "../base/clock.ts";

const RETRY: Backoff = { first: 1_000, most: 60_000 };

/** How long a last save may take at the end. Milliseconds. */
const CLOSE_WITHIN = 2_000;

/** What came of a save in the time it was given. `slow`: it is still running, or waits behind one that is. */
export type SaveOutcome = "saved" | "failed" | "slow";

/** How saving stands. Times in milliseconds since the epoch. */
export interface SaverStatus {
  /** The newest snapshot known to be in the store. */
  readonly saved?: { readonly id: string; readonly at: number };
  /** The save that runs. */
  readonly running?: { readonly id: string; readonly since: number };
  /** Failures without a success since the first of them. */
  readonly failing?: {
    readonly since: number;
    readonly failures: number;
    readonly message: string;
    /** When the next try is due, if none runs. */
    readonly retryAt?: number;
  };
}

/** The callbacks must not throw. */
export interface SaverOptions<Report = SaveReport> {
  /** Default: 1 s to 60 s. */
  readonly retry?: Backoff;
  /** Stops the retries. Later calls still get one attempt each. */
  readonly signal?: AbortSignal;
  saved?(id: string, report: Report & { readonly ms: number }): void;
  saveFailed?(id: string, error: unknown, failing: NonNullable<SaverStatus["failing"]>): void;
}

/** Where a {@link Saver} saves. */
export interface SaverStore<T, Report = SaveReport> {
  save(what: T, options: SaveOptions): Promise<Report>;
}

interface Job<T> {
  readonly snapshot: T;
  readonly settle: (outcome: SaveOutcome | Promise<SaveOutcome>) => void;
}

/** Saves the newest snapshot asked for. At most one save runs, at most one waits. */
export class Saver<T extends { readonly id: string } = Snapshot, Report = SaveReport>
  implements AsyncDisposable {
  readonly #store: SaverStore<T, Report>;
  readonly #clock: Clock;
  readonly #options: SaverOptions<Report>;
  readonly #end = new AbortController();
  #wake = new AbortController();
  #closing = false;
  /** Newest snapshot that is not saved; stays while its save runs. */
  #wanted: Job<T> | undefined;
  #attempt: { readonly job: Job<T>; readonly outcome: Promise<SaveOutcome> } | undefined;
  #looping = false;
  #loop = Promise.resolve();
  #status: SaverStatus = {};
  /** What comes of the first try at what was asked for last. */
  #last = Promise.resolve<SaveOutcome>("saved");

  constructor(store: SaverStore<T, Report>, clock: Clock, options: SaverOptions<Report> = {}) {
    this.#store = store;
    this.#clock = clock;
    this.#options = options;
  }

  /** How saving stands. */
  get status(): SaverStatus {
    return this.#status;
  }

  /** Takes note of what is in the store already. */
  note(id: string, at: number): void {
    this.#status = { ...this.#status, saved: { id, at } };
  }

  /** Replaces any value that waits. Resolves after the first attempt at this value or a later one. */
  enqueue(snapshot: T): Promise<SaveOutcome> {
    const { promise, resolve } = Promise.withResolvers<SaveOutcome>();
    if (this.#wanted !== this.#attempt?.job) this.#wanted?.settle(promise);
    this.#wanted = { snapshot, settle: resolve };
    this.#last = promise;
    this.#wake.abort();
    if (!this.#looping) this.#loop = this.#run();
    return promise;
  }

  /** Like {@link enqueue}, but waits for at most `budget` milliseconds. */
  async save(snapshot: T, budget: number): Promise<SaveOutcome> {
    void this.enqueue(snapshot);
    return await this.#within(budget);
  }

  /** Resolves when no attempt is running. A retry may still be scheduled. */
  async idle(): Promise<void> {
    await this.#last;
    while (this.#attempt !== undefined) await this.#attempt.outcome;
  }

  /** Whether what was asked for last is saved, after `budget` milliseconds at most. */
  async settled(budget: number): Promise<boolean> {
    return this.#wanted === undefined || await this.#within(budget) === "saved";
  }

  async #within(budget: number): Promise<SaveOutcome> {
    const done = new AbortController();
    const late = this.#clock.sleep(budget, done.signal).then((): SaveOutcome => "slow");
    const outcome = await Promise.race([this.#last, late]);
    done.abort();
    return outcome;
  }

  async #run(): Promise<void> {
    this.#looping = true;
    while (this.#wanted !== undefined && !this.#end.signal.aborted) {
      const job = this.#wanted;
      this.#attempt = { job, outcome: this.#try(job) };
      const outcome = await this.#attempt.outcome;
      this.#attempt = undefined;
      if (outcome === "saved" && this.#wanted === job) this.#wanted = undefined;
      job.settle(outcome);
      if (outcome === "saved" || this.#wanted !== job) continue;
      if (this.#closing) break;
      await this.#pause();
      if (this.#options.signal?.aborted && this.#wanted === job) break;
    }
    this.#looping = false;
  }

  async #try({ snapshot }: Job<T>): Promise<SaveOutcome> {
    const since = this.#clock.now();
    const { failing, saved } = this.#status;
    const before = { ...(saved && { saved }), ...(failing && { failing: noRetry(failing) }) };
    this.#status = { ...before, running: { id: snapshot.id, since } };
    try {
      const report = await this.#store.save(snapshot, { signal: this.#end.signal });
      const at = this.#clock.now();
      this.#status = { saved: { id: snapshot.id, at } };
      this.#options.saved?.(snapshot.id, { ...report, ms: at - since });
      return "saved";
    } catch (error) {
      if (!this.#end.signal.aborted) this.#fail(snapshot, error, before);
      return "failed";
    }
  }

  #fail(snapshot: T, error: unknown, before: SaverStatus): void {
    const failures = (before.failing?.failures ?? 0) + 1;
    const now = this.#clock.now();
    const failing = {
      since: before.failing?.since ?? now,
      failures,
      message: errorMessage(error),
      retryAt: now + backoffDelay(failures, 0, this.#options.retry ?? RETRY),
    };
    this.#status = { ...before, failing };
    this.#options.saveFailed?.(snapshot.id, error, failing);
  }

  /** Waits for the next try; a newer snapshot, or the end, cuts it short. */
  async #pause(): Promise<void> {
    this.#wake = new AbortController();
    const delay = backoffDelay(
      this.#status.failing?.failures ?? 1,
      0,
      this.#options.retry ?? RETRY,
    );
    const { signal = this.#end.signal } = this.#options;
    await this.#clock.sleep(delay, AbortSignal.any([this.#wake.signal, signal]));
  }

  /** Tries what is not saved once more, for 2 s at most; then gives up. */
  async [Symbol.asyncDispose](): Promise<void> {
    this.#closing = true;
    this.#wake.abort();
    const done = new AbortController();
    await Promise.race([this.#loop, this.#clock.sleep(CLOSE_WITHIN, done.signal)]);
    done.abort();
    this.#end.abort(new DOMException("the program ends", "AbortError"));
  }
}

function noRetry(
  { since, failures, message }: NonNullable<SaverStatus["failing"]>,
): NonNullable<SaverStatus["failing"]> {
  return { since, failures, message };
}
