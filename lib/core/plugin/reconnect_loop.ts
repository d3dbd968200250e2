/** The reconnect loop of all sources and sinks. */
import {
  type Backoff,
  backoffDelay,
  DIAL_BACKOFF,
  resetsBackoff,
} from "../../base/util/backoff.ts";
import type { Clock } from "../../base/util/clock.ts";
import { errorMessage } from "../../base/util/error_message.ts";
import { phrasePattern, RECONNECT_PHRASES } from "../../base/model/wire_phrases.ts";
import type { FailoverFault, StandbyVerdict } from "../../base/model/standby.ts";

/** The backoff of a link that hurries. A switch must pass two such links within 10 s. */
const HURRIED_BACKOFF: Backoff = { initial: 1000, max: 3000 };

/** Time up that ends the hurry. A replica may take half as long to notice an outage. Milliseconds. */
const HURRY_TIME = 60_000;

/** Times are in milliseconds since the epoch. */
export type LinkState =
  | { readonly kind: "dialling"; readonly since: number }
  | { readonly kind: "up"; readonly since: number }
  | { readonly kind: "waiting"; readonly retryAt: number };

/** The status of one connection. */
export interface LinkStatus {
  readonly address: string;
  readonly state: LinkState;
  /** Failures since the link was last stable; 0 while it is up. */
  readonly attempts: number;
  readonly lastError?: string;
  /** Set while this address leads to a receiver that is connected through the named address. */
  readonly standbyFor?: string;
  /** Set while the receiver serves the site's other machine, and this one stands by. */
  readonly isStandby?: true;
  /** The receiver's verdict on the standby's present files, once it has given one. */
  readonly verdict?: StandbyVerdict | undefined;
  /** Set while this machine is served, and the site's other one could not replace it. */
  readonly failoverFault?: FailoverFault | undefined;
}

/** The end of an attempt. */
export interface Disconnect {
  readonly reason: string;
  /** Replaces the backoff, and does not count as a failure. Milliseconds. */
  readonly retry?: number;
}

const { unavailable, abortedSingular, abortedPlural } = RECONNECT_PHRASES;
const RECONNECT_REQUEST =
  phrasePattern`^(?:UNAVAILABLE: .* ${unavailable}|ABORTED: .* (?:${abortedSingular}|${abortedPlural}))$`;

/** Whether a Pinnace ended the stream only to apply new settings. */
export function isReconnectRequest(reason: string): boolean {
  return RECONNECT_REQUEST.test(reason);
}

export interface Timing {
  readonly clock: Clock;
  /** Jitter, from 0 to 1. */
  readonly random: () => number;
}

/** Repeats an attempt with exponential backoff, and tracks the state of the link. */
export class ReconnectLoop {
  readonly #timing: Timing;
  readonly #backoff: Backoff;
  #state: LinkState;
  #downSince: number | undefined;
  #failures = 0;
  #hurriedAt: number | undefined;
  #lastError: string | undefined;
  #waiting: AbortController | undefined;

  constructor(timing: Timing, backoff: Backoff = DIAL_BACKOFF) {
    this.#timing = timing;
    this.#backoff = backoff;
    this.#downSince = timing.clock.now();
    this.#state = { kind: "dialling", since: this.#downSince };
  }

  /** When the link was last up, or else when it was created. Undefined while it is up. */
  get downSince(): number | undefined {
    return this.#downSince;
  }

  get isUp(): boolean {
    return this.#state.kind === "up";
  }

  get lastError(): string | undefined {
    return this.#lastError;
  }

  status(address: string): LinkStatus {
    return {
      address,
      state: this.#state,
      attempts: this.isUp ? 0 : this.#failures,
      ...(this.#lastError === undefined ? {} : { lastError: this.#lastError }),
    };
  }

  /** Records that the peer has answered. */
  up(): void {
    this.#state = { kind: "up", since: this.#timing.clock.now() };
    this.#lastError = this.#downSince = undefined;
  }

  /** Records a failure within an attempt that does its own retrying. */
  down(reason: string, retryInMs: number): void {
    this.#leaveUp();
    this.#failures++;
    this.#lastError = reason;
    this.#state = { kind: "waiting", retryAt: this.#timing.clock.now() + retryInMs };
  }

  /** Runs until aborted. `attempt` connects and stays connected; it may throw, `onDown` must not. */
  async run(
    attempt: () => Promise<Disconnect>,
    onDown: (disconnect: Disconnect, retryInMs: number) => void,
    signal: AbortSignal,
  ): Promise<void> {
    while (!signal.aborted) {
      const end: Disconnect = await attempt().catch((error) => ({ reason: errorMessage(error) }));
      if (signal.aborted) return;
      this.#lastError = end.reason;
      await this.wait(signal, end.retry, (delay) => onDown(end, delay));
    }
  }

  /** Marks the link as down and waits for `retry` milliseconds, or else for the next backoff. */
  async wait(signal: AbortSignal, retry?: number, onWait?: (delay: number) => void): Promise<void> {
    const { clock, random } = this.#timing;
    this.#leaveUp();
    const backoff = this.#hurriedAt === undefined ? this.#backoff : HURRIED_BACKOFF;
    const delay = retry ?? backoffDelay(++this.#failures, random(), backoff);
    this.#state = { kind: "waiting", retryAt: clock.now() + delay };
    this.#waiting = new AbortController();
    onWait?.(delay);
    await clock.sleep(delay, AbortSignal.any([signal, this.#waiting.signal]));
    this.#state = { kind: "dialling", since: clock.now() };
  }

  /** Ends the current wait, if any. Call it on evidence that the peer is back. */
  retryNow(): void {
    this.#waiting?.abort();
  }

  /** Keeps the backoff short until the link has been up for a while, and ends a longer wait. */
  hurry(): void {
    const now = this.#hurriedAt = this.#timing.clock.now();
    const isLong = this.#state.kind === "waiting" &&
      this.#state.retryAt - now > HURRIED_BACKOFF.max;
    if (isLong) this.retryNow();
  }

  #leaveUp(): void {
    const now = this.#timing.clock.now();
    const upFor = this.#state.kind === "up" ? now - this.#state.since : 0;
    if (resetsBackoff(upFor)) this.#failures = 0;
    if (Math.min(upFor, now - (this.#hurriedAt ?? now)) >= HURRY_TIME) this.#hurriedAt = undefined;
    this.#downSince ??= now;
  }
}
