/**
 * Summarises the peers' responses to a change in one log line, however many peers there are. An
 * unresponsive peer is reported once and then tracked separately, so that it does not delay the
 * summaries of later changes.
 */
import { type Clock, monotonicClock } from "../../base/clock.ts";
import type { SessionObserver } from "../../server/session/session.ts";

/** The responses of the connected peers to a change. */
export interface Summary {
  readonly acks: number;
  readonly nacks: number;
  /** Pushes whose stream ended before a response arrived. */
  readonly lost: number;
  /** Pushes that timed out. Another summary follows when all of them have settled. */
  readonly waiting: number;
  /** Whether this summary covers pushes that had timed out. */
  readonly late: boolean;
  /** Milliseconds from detecting the change to the last response. */
  readonly slowest: number;
}

/** Times are in milliseconds. */
export interface SummaryOptions {
  readonly clock?: Clock;
  /** How long to wait for a response before reporting the others without it. Default 10 s. */
  readonly timeout?: number;
  /** How long to wait after the last response for more pushes of the same change. Default 50 ms. */
  readonly settle?: number;
}

type AckObserver = Pick<SessionObserver, "sent" | "event" | "closed">;

const NONE: Summary = { acks: 0, nacks: 0, lost: 0, waiting: 0, late: false, slowest: 0 };

/** Identifies the pushes of one type on one stream. */
type Slot = object;

/** Pushes that are reported in one summary. */
class Batch {
  /** The send time of each unanswered push. */
  readonly outstanding = new Map<Slot, number>();
  summary = NONE;

  /** Counts the outcome of a push. Returns false if the push is not in this batch. */
  settle(push: Slot, add: Partial<Summary>): boolean {
    if (!this.outstanding.delete(push)) return false;
    const { acks, nacks, lost, slowest } = this.summary;
    this.summary = {
      ...this.summary,
      acks: acks + (add.acks ?? 0),
      nacks: nacks + (add.nacks ?? 0),
      lost: lost + (add.lost ?? 0),
      slowest: Math.max(slowest, add.slowest ?? 0),
    };
    return true;
  }
}

/**
 * Counts the responses to pushes that carry a change. Calls `report` when all have arrived, and
 * also earlier if one times out. Disposing the observer cancels its timers.
 */
export function summariseAcks(
  report: (summary: Summary) => void,
  options: SummaryOptions = {},
): AckObserver & Disposable {
  return new AckSummary(report, options);
}

class AckSummary implements AckObserver, Disposable {
  readonly #report: (summary: Summary) => void;
  readonly #clock: Clock;
  readonly #timeout: number;
  readonly #settle: number;
  readonly #end = new AbortController();
  #current = new Batch();
  /** Pushes that timed out. */
  #late = new Batch();
  /** Keyed by session, then by type. */
  readonly #slots = new Map<number, Map<string, Slot>>();
  #watching = false;
  #settling = false;

  constructor(report: (summary: Summary) => void, options: SummaryOptions) {
    this.#report = report;
    this.#clock = options.clock ?? monotonicClock;
    this.#timeout = options.timeout ?? 10_000;
    this.#settle = options.settle ?? 50;
  }

  sent: SessionObserver["sent"] = ({ key }, { type }, { change }) => {
    if (!change) return;
    const slots = this.#slots.get(key) ?? new Map<string, Slot>();
    const push = slots.get(type) ?? {};
    this.#slots.set(key, slots.set(type, push));
    if (this.#late.outstanding.has(push)) return;
    this.#current.outstanding.delete(push);
    this.#current.outstanding.set(push, this.#clock.now());
    void this.#watch();
  };

  event: SessionObserver["event"] = ({ key }, event, latency = 0) => {
    if (event.kind === "ack") this.#answered(key, event.type, { acks: 1, slowest: latency });
    else if (event.kind === "nack") {
      this.#answered(key, event.type, { nacks: 1, slowest: latency });
    }
  };

  closed: SessionObserver["closed"] = ({ key }) => {
    for (const type of this.#slots.get(key)?.keys() ?? []) this.#answered(key, type, { lost: 1 });
    this.#slots.delete(key);
  };

  [Symbol.dispose](): void {
    this.#end.abort();
  }

  #answered(key: number, type: string, add: Partial<Summary>): void {
    const push = this.#slots.get(key)?.get(type);
    if (push === undefined) return;
    if (this.#current.settle(push, add)) void this.#conclude();
    else if (this.#late.settle(push, add) && this.#late.outstanding.size === 0) {
      this.#report({ ...this.#late.summary, late: true });
      this.#late = new Batch();
    }
  }

  /** Reports the batch if nothing is outstanding, both before and after the settle time. */
  async #conclude(): Promise<void> {
    if (this.#current.outstanding.size > 0 || this.#settling) return;
    this.#settling = true;
    await this.#clock.sleep(this.#settle, this.#end.signal);
    this.#settling = false;
    const { outstanding, summary } = this.#current;
    if (this.#end.signal.aborted || outstanding.size > 0 || summary === NONE) return;
    this.#current = new Batch();
    this.#report(summary);
  }

  /** Enforces the timeout on outstanding pushes. */
  async #watch(): Promise<void> {
    if (this.#watching) return;
    this.#watching = true;
    const { signal } = this.#end;
    // Each push is appended when it is sent, so the first is the oldest.
    for (let [oldest] = this.#current.outstanding.values(); oldest !== undefined;) {
      await this.#clock.sleep(oldest + this.#timeout - this.#clock.now(), signal);
      if (signal.aborted) break;
      this.#moveTimedOut();
      [oldest] = this.#current.outstanding.values();
    }
    this.#watching = false;
  }

  /** Moves timed-out pushes to the late batch and reports the counts so far. */
  #moveTimedOut(): void {
    const { outstanding, summary } = this.#current;
    const before = this.#clock.now() - this.#timeout;
    const late = [...outstanding].filter(([, sentAt]) => sentAt <= before);
    if (late.length === 0) return;
    for (const [push, sentAt] of late) {
      outstanding.delete(push);
      this.#late.outstanding.set(push, sentAt);
    }
    this.#current.summary = NONE;
    this.#report({ ...summary, waiting: late.length });
  }
}
