/**
 * A source's push is saved before it is published and acknowledged, but a slow or failing disk must
 * not stop the publication or the ACK. This file saves the state of one source, retries after a
 * failure, and limits how long publishing and the ACK wait.
 */
import type { Backoff } from "../../../base/util/backoff.ts";
import type { Clock } from "../../../base/util/clock.ts";
import { Saver } from "../../../core/store/saver.ts";
import type { SourceState } from "../received.ts";

const RETRY: Backoff = { initial: 30_000, max: 30_000 };

/** Longest time that the response to a push waits for a save, in milliseconds. */
const SAVE_BUDGET = 2000;

/**
 * The budget is spent in steps of this many milliseconds. A save needs several turns of the event
 * loop, and a long turn then uses up only one step, so a busy thread is not taken for a slow disk.
 */
const SAVE_BUDGET_STEP = 50;

/** Longest time that publishing waits for a save, in milliseconds. */
const PUBLISH_BUDGET = 250;

export interface SetSaverOptions {
  /** The state that is already in the store. */
  readonly saved: SourceState;
  readonly clock: Clock;
  /** Stops the retries when aborted. */
  readonly signal: AbortSignal;
  /** Saves a state. Rejects on failure. */
  readonly save: (state: SourceState) => Promise<void>;
  /** Called for each failure. Must not throw. */
  readonly failed: (error: unknown) => void;
}

/** Saves the latest state of a source, retrying until it succeeds. */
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

  /** Returns whether this is the most recently saved state. No ACK waits for a new `sender` alone. */
  isSaved(state: SourceState): boolean {
    const { set, held, leaving, site } = this.#saved;
    return set === state.set && held === state.held && leaving === state.leaving &&
      site === state.site;
  }

  /** The error message of the last save, or undefined if it succeeded. */
  get error(): string | undefined {
    return this.#saver.status.failing?.message;
  }

  /** Saves this state, or a later one, after the current save. Never rejects; see {@link error}. */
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
    const timeout = spendBudget(clock, until)
      .then(() => `the save did not finish within ${SAVE_BUDGET / 1000} s`);
    const problem = await Promise.race([saved, timeout]);
    done.abort();
    return problem;
  }

  /** Resolves when no save is running. */
  idle(): Promise<void> {
    return this.#saver.idle();
  }
}

async function spendBudget(clock: Clock, signal: AbortSignal): Promise<void> {
  for (let spent = 0; spent < SAVE_BUDGET && !signal.aborted; spent += SAVE_BUDGET_STEP) {
    await clock.sleep(SAVE_BUDGET_STEP, signal);
  }
}
