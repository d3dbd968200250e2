/**
 * Saves the state of one source, and bounds how long publishing and the ACK wait for that.
 *
 * @module
 */
import type { Backoff } from "../../base/backoff.ts";
import type { Clock } from "../../base/clock.ts";
import { Saver } from "../../store/saver.ts";
import type { SourceState } from "../received.ts";

const RETRY: Backoff = { first: 30_000, most: 30_000 };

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
  readonly #saver: Saver<{ readonly id: string; readonly state: SourceState }, object>;
  #saved: SourceState;

  constructor(options: SetSaverOptions) {
    const { clock, signal, failed } = options;
    this.#options = options;
    this.#saved = options.saved;
    const save = async ({ state }: { readonly id: string; readonly state: SourceState }) => {
      await options.save(state);
      return this.#saved = state;
    };
    this.#saver = new Saver({ save }, clock, {
      retry: RETRY,
      signal,
      saveFailed: (_id, error) => failed(error),
    });
  }

  /** Whether this state was the last to be saved. */
  holds(state: SourceState): boolean {
    const { set, held, leaving, site } = this.#saved;
    return set === state.set && held === state.held && leaving === state.leaving &&
      site === state.site;
  }

  /** Why the last save failed; undefined once one succeeds. */
  get error(): string | undefined {
    return this.#saver.status.failing?.message;
  }

  /** Saves the set, or one given later, after a save that runs. Does not reject: see {@link error}. */
  async save(state: SourceState): Promise<void> {
    await this.#saver.enqueue({ id: "", state });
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
    const saved = this.save(state).then(() => this.error);
    void saved.then(() => pause[Symbol.dispose]());
    void clock.sleep(PUBLISH_BUDGET, until).then(() => pause[Symbol.dispose]());
    const late = clock.sleep(SAVE_BUDGET, until)
      .then(() => `it is not saved within ${SAVE_BUDGET / 1000} s`);
    const problem = await Promise.race([saved, late]);
    done.abort();
    return problem;
  }

  /** Resolves when no save runs. */
  idle(): Promise<void> {
    return this.#saver.idle();
  }
}
