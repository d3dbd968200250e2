/** Times out cluster transitions, so that rejecting a cluster does not keep old routes forever. */
import type { TransitionStatus } from "../../protocol/stream.ts";
import type { Clock } from "../../../base/util/clock.ts";

/** Time allowed for a client to move from one set of clusters to the next, in milliseconds. */
export const TRANSITION_TIMEOUT = 10_000;

export interface TransitionTimerOptions {
  readonly clock: Clock;
  /** Aborted when the stream ends. */
  readonly signal: AbortSignal;
  /** Ends the transition with this number. Must not throw. */
  readonly expire: (transition: number) => void;
}

/** Times the transitions of one stream. */
export class TransitionTimer {
  readonly #options: TransitionTimerOptions;
  /** The transition in progress and its start time. */
  #current: { readonly number: number; readonly since: number } | undefined;
  #watching = false;

  constructor(options: TransitionTimerOptions) {
    this.#options = options;
  }

  /** When the current transition, if any, began, in milliseconds since the epoch. */
  get since(): number | undefined {
    return this.#current?.since;
  }

  /** Records the current transition. Call it whenever the transition may have changed. */
  update(transition: TransitionStatus | undefined): void {
    if (transition?.number === this.#current?.number) return;
    this.#current = transition === undefined
      ? undefined
      : { number: transition.number, since: this.#options.clock.now() };
    if (this.#current !== undefined && !this.#watching) void this.#watch();
  }

  /** Waits for the deadline, using one timer per stream however often the transition changes. */
  async #watch(): Promise<void> {
    const { clock, signal, expire } = this.#options;
    this.#watching = true;
    while (this.#current !== undefined && !signal.aborted) {
      const { number, since } = this.#current;
      await clock.sleep(since + TRANSITION_TIMEOUT - clock.now(), signal);
      if (signal.aborted || this.#current?.number !== number) continue;
      this.#current = undefined;
      expire(number);
    }
    this.#watching = false;
  }
}
