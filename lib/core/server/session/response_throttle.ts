/** Delays responses to a peer that resubscribes or NACKs in a loop, then sends the latest state. */
import type { Clock } from "../../../base/util/clock.ts";
import { type Rate, TokenBucket } from "../../../base/util/token_bucket.ts";

/** The rate of resubscriptions and NACKs that is answered without delay. ACKs do not count. */
const UNTHROTTLED_RATE: Rate = { burst: 20, perSecond: 2 };

export interface ResponseThrottleOptions {
  readonly clock: Clock;
  /** Aborted when the stream ends. */
  readonly signal: AbortSignal;
  /** Called when throttling starts. Must not throw. */
  readonly onThrottle: () => void;
  /** Called when throttling ends. Must not throw. */
  readonly onResume: () => void;
}

/** Throttles the responses of one stream. */
export class ResponseThrottle {
  readonly #options: ResponseThrottleOptions;
  readonly #bucket = new TokenBucket(UNTHROTTLED_RATE);
  #throttled = false;

  constructor(options: ResponseThrottleOptions) {
    this.#options = options;
  }

  /** Whether responses must wait. */
  get throttled(): boolean {
    return this.#throttled;
  }

  /** Records a resubscription or NACK. Those that arrive while throttled share one response. */
  record(): void {
    const { clock } = this.#options;
    if (this.#throttled || this.#bucket.spend(clock.now())) return;
    this.#throttled = true;
    this.#options.onThrottle();
    void this.#resume();
  }

  async #resume(): Promise<void> {
    const { clock, signal, onResume } = this.#options;
    do await clock.sleep(1000 / UNTHROTTLED_RATE.perSecond, signal); while (
      !signal.aborted && !this.#bucket.spend(clock.now())
    );
    this.#throttled = false;
    if (!signal.aborted) onResume();
  }
}
