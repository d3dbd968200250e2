/**
 * Summarises the peers' responses to a change in one log line, however many peers there are. An
 * unresponsive peer is reported once and then tracked separately, so that it does not delay the
 * summaries of later changes.
 */
import { type Clock, monotonicClock } from "../../../base/util/clock.ts";
import type { SessionObserver } from "../../../core/server/session/session.ts";

/** The responses of the connected peers to a change. */
export interface AckCounts {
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

type Outcome = "acks" | "nacks" | "lost";

/** The pushes of one type on one stream. */
interface Slot {
  /** The batch of the unanswered push, if there is one. */
  batch: Batch | undefined;
  sentAt: number;
}

/** Pushes that are reported in one summary. */
class Batch {
  /** The number of unanswered pushes. */
  outstanding = 0;
  #counts = { acks: 0, nacks: 0, lost: 0, slowest: 0 };

  get hasOutcomes(): boolean {
    const { acks, nacks, lost } = this.#counts;
    return acks + nacks + lost > 0;
  }

  /** Moves a push to this batch. */
  add(push: Slot): void {
    if (push.batch !== undefined) push.batch.outstanding--;
    push.batch = this;
    this.outstanding++;
  }

  /** Counts the outcome of a push in this batch. */
  settle(push: Slot, outcome: Outcome, latency: number): void {
    push.batch = undefined;
    this.outstanding--;
    this.#counts[outcome]++;
    this.#counts.slowest = Math.max(this.#counts.slowest, latency);
  }

  /** Returns the outcomes so far, and starts counting again. */
  takeSummary(): AckCounts {
    const { acks, nacks, lost, slowest } = this.#counts;
    this.#counts = { acks: 0, nacks: 0, lost: 0, slowest: 0 };
    return { acks, nacks, lost, waiting: 0, late: false, slowest };
  }
}

/**
 * Counts the responses to pushes that carry a change. Calls `report` when all have arrived, and
 * also earlier if one times out. Disposing the observer cancels its timers.
 */
export function summariseAcks(
  report: (summary: AckCounts) => void,
  options: SummaryOptions = {},
): AckObserver & Disposable {
  return new AckSummary(report, options);
}

class AckSummary implements AckObserver, Disposable {
  readonly #report: (summary: AckCounts) => void;
  readonly #clock: Clock;
  readonly #timeout: number;
  readonly #settle: number;
  readonly #end = new AbortController();
  readonly #current = new Batch();
  /** Pushes that timed out. */
  readonly #late = new Batch();
  /** Keyed by session, then by type. */
  readonly #slots = new Map<number, Map<string, Slot>>();
  #watching = false;
  #settling = false;

  constructor(report: (summary: AckCounts) => void, options: SummaryOptions) {
    this.#report = report;
    this.#clock = options.clock ?? monotonicClock;
    this.#timeout = options.timeout ?? 10_000;
    this.#settle = options.settle ?? 50;
  }

  sent: SessionObserver["sent"] = ({ key }, { type }, { change }) => {
    if (!change) return;
    const push = this.#slots.get(key)?.get(type) ?? this.#addSlot(key, type);
    if (push.batch === this.#late) return;
    this.#current.add(push);
    push.sentAt = this.#clock.now();
    if (!this.#watching) void this.#watch(push.sentAt);
  };

  event: SessionObserver["event"] = ({ key }, { kind, type }, latency = 0) => {
    if (kind !== "ack" && kind !== "nack") return;
    const push = this.#slots.get(key)?.get(type);
    if (push !== undefined) this.#answered(push, kind === "ack" ? "acks" : "nacks", latency);
  };

  closed: SessionObserver["closed"] = ({ key }) => {
    for (const push of this.#slots.get(key)?.values() ?? []) this.#answered(push, "lost", 0);
    this.#slots.delete(key);
  };

  [Symbol.dispose](): void {
    this.#end.abort();
  }

  #addSlot(key: number, type: string): Slot {
    const push = { batch: undefined, sentAt: this.#clock.now() };
    this.#slots.set(key, (this.#slots.get(key) ?? new Map<string, Slot>()).set(type, push));
    return push;
  }

  #answered(push: Slot, outcome: Outcome, latency: number): void {
    const { batch } = push;
    batch?.settle(push, outcome, latency);
    if (batch?.outstanding !== 0) return;
    if (batch === this.#late) this.#report({ ...batch.takeSummary(), late: true });
    else if (!this.#settling) void this.#conclude();
  }

  /** Reports the batch if still nothing is outstanding after the settle time. */
  async #conclude(): Promise<void> {
    this.#settling = true;
    await this.#clock.sleep(this.#settle, this.#end.signal);
    this.#settling = false;
    const { outstanding, hasOutcomes } = this.#current;
    if (this.#end.signal.aborted || outstanding > 0 || !hasOutcomes) return;
    this.#report(this.#current.takeSummary());
  }

  /** Enforces the timeout on outstanding pushes. `oldest` is when the first of them was sent. */
  async #watch(oldest: number): Promise<void> {
    this.#watching = true;
    const { signal } = this.#end;
    while (this.#current.outstanding > 0) {
      await this.#clock.sleep(oldest + this.#timeout - this.#clock.now(), signal);
      if (signal.aborted) break;
      oldest = this.#moveTimedOut();
    }
    this.#watching = false;
  }

  /**
   * Moves timed-out pushes to the late batch and reports the counts so far. Returns when the oldest
   * remaining push was sent.
   */
  #moveTimedOut(): number {
    const before = this.#clock.now() - this.#timeout;
    const { outstanding } = this.#current;
    let oldest = Infinity;
    for (const slots of this.#slots.values()) {
      for (const push of slots.values()) {
        if (push.batch !== this.#current) continue;
        if (push.sentAt <= before) this.#late.add(push);
        else oldest = Math.min(oldest, push.sentAt);
      }
    }
    const waiting = outstanding - this.#current.outstanding;
    if (waiting > 0) this.#report({ ...this.#current.takeSummary(), waiting });
    return oldest;
  }
}
