/**
 * Delays responses to a peer that resubscribes or NACKs in a tight loop. The peer gets the latest
 * state when the delay ends.
 *
 * @module
 */
import type { Clock } from "../../base/clock.ts";
import { type Rate, TokenBucket } from "../../base/token_bucket.ts";

/** The rate of resubscriptions and NACKs that is answered without delay. ACKs do not count. */
const PACE: Rate = { burst: 20, perSecond: 2 };

export interface PacingOptions {
  readonly clock: Clock;
  /** Aborted when the stream ends. */
  readonly signal: AbortSignal;
  /** Called when throttling starts. Must not throw. */
  readonly held: () => void;
  /** Called when throttling ends. Must not throw. */
  readonly resumed: () => void;
}

/** Throttles the responses of one stream. */
export class ResponseThrottle {
  readonly #options: PacingOptions;
  readonly #allowance = new TokenBucket(PACE);
  #holding = false;

  constructor(options: PacingOptions) {
    this.#options = options;
  }

  /** Whether responses must wait. */
  get holding(): boolean {
    return this.#holding;
  }

  /** Records a resubscription or NACK. Those that arrive while throttled share one response. */
  count(): void {
    const { clock } = this.#options;
    if (this.#holding || this.#allowance.spend(clock.now())) return;
    this.#holding = true;
    this.#options.held();
    void this.#resume();
  }

  async #resume(): Promise<void> {
    const { clock, signal, resumed } = this.#options;
    do await clock.sleep(1000 / PACE.perSecond, signal); while (
      !signal.aborted && !this.#allowance.spend(clock.now())
    );
    this.#holding = false;
    if (!signal.aborted) resumed();
  }
}
