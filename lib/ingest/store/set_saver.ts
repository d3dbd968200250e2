/**
 * Saves the set of one source, the newest only, one save after the other.
 *
 * @module
 */
import { errorMessage } from "../../base/error_message.ts";
import type { Clock } from "../../base/clock.ts";
import type { SourceState } from "../received.ts";

/** How long after a failure it is tried again, if nothing new comes before. Milliseconds. */
const RETRY = 30_000;

/** An answer waits no longer than this for a save. Milliseconds. */
const SAVE_BUDGET = 2000;

/** Publishing waits no longer than this for a save. Milliseconds. */
const PUBLISH_BUDGET = 250;

/** What a saver works with. */
export interface SetSaverOptions {
  /** What is in the store already. */
  readonly saved: SourceState;
  readonly clock: Clock;
  /** Ends waiting for another try. */
  readonly signal: AbortSignal;
  /** Saves a set. Rejects where that fails. */
  readonly save: (state: SourceState) => Promise<void>;
  /** Told of each failure. Must not throw. */
  readonly failed: (error: unknown) => void;
}

/** Saves what it is given last, again and again until it is saved. */
export class SetSaver {
  readonly #options: SetSaverOptions;
  #state: SourceState;
  #saved: SourceState;
  #running: Promise<void> | undefined;
  #next: Promise<void> | undefined;
  #error: string | undefined;

  constructor(options: SetSaverOptions) {
    this.#options = options;
    this.#state = this.#saved = options.saved;
  }

  /** Whether this state was the last to be saved. */
  holds(state: SourceState): boolean {
    const { set, held, leaving, site } = this.#saved;
    return set === state.set && held === state.held && leaving === state.leaving &&
      site === state.site;
  }

  /** Why the last save failed; undefined once one succeeds. */
  get error(): string | undefined {
    return this.#error;
  }

  /** Saves the set, or one given later, after a save that runs. Does not reject: see {@link error}. */
  save(state: SourceState): Promise<void> {
    this.#state = state;
    if (this.#running === undefined) return this.#running = this.#run();
    return this.#next ??= this.#running.then(() => {
      this.#next = undefined;
      return this.#running = this.#run();
    });
  }

  /**
   * Saves the state and then ends `pause`, so that a restart never serves less than was published.
   * Both waits are bounded. Returns the reason if the state was not saved in time.
   */
  async commit(
    state: SourceState,
    pause: Disposable,
    signal: AbortSignal = this.#options.signal,
  ): Promise<string | undefined> {
    const done = new AbortController();
    const until = AbortSignal.any([done.signal, signal]);
    const { clock } = this.#options;
    const saved = this.save(state).then(() => this.#error);
    void saved.then(() => pause[Symbol.dispose]());
    void clock.sleep(PUBLISH_BUDGET, until).then(() => pause[Symbol.dispose]());
    const late = clock.sleep(SAVE_BUDGET, until)
      .then(() => `it is not saved within ${SAVE_BUDGET / 1000} s`);
    const problem = await Promise.race([saved, late]);
    done.abort();
    return problem;
  }

  /** Resolves when no save runs. */
  async idle(): Promise<void> {
    while (this.#running !== undefined) await this.#running;
  }

  async #run(): Promise<void> {
    const state = this.#state;
    try {
      await this.#options.save(state);
      this.#saved = state;
      this.#error = undefined;
    } catch (error) {
      this.#error = errorMessage(error);
      this.#options.failed(error);
      void this.#again(state);
    }
    this.#running = undefined;
  }

  /** Tries once more after a while, unless something else was to be saved meanwhile. */
  async #again(state: SourceState): Promise<void> {
    const { clock, signal } = this.#options;
    await clock.sleep(RETRY, signal);
    if (!signal.aborted && this.#state === state && !this.holds(state)) void this.save(state);
  }
}
