/** Rate-limits repeated log messages by key. */
import { type Clock, monotonicClock } from "../util/clock.ts";

export interface ThrottleOptions {
  /** Length of a key's period, in milliseconds. */
  readonly period: number;
  /** Messages allowed per key and period. Default 1. */
  readonly burst?: number;
  /**
   * Keys to track. Default 1,000. Beyond that, the oldest key is evicted. With `trailing`, new keys
   * share one limit instead, so that no pending message is lost.
   */
  readonly keys?: number;
  /**
   * Logs the last suppressed message when the period ends, so that the log shows the final state.
   * That message uses up the burst of the next period.
   */
  readonly trailing?: boolean;
  /** Default: the monotonic clock. */
  readonly clock?: Clock;
  /** Overrides the clock's `now`. */
  readonly now?: () => number;
}

/** Limits for state changes that a peer can cause at will. The burst covers two reconnects. */
export const STATE_CHANGES = { period: 10_000, burst: 4, keys: 2_000, trailing: true } as const;

/** Writes a message, given the number of messages dropped before it. Must not throw. */
type Write = (suppressed: number) => void;

/** Returns the log field that counts suppressed messages, or no field if there were none. */
export function suppressedField(suppressed: number): { readonly unsaid?: number } {
  return suppressed > 0 ? { unsaid: suppressed } : {};
}

interface Entry {
  readonly since: number;
  written: number;
  suppressed: number;
  pending?: Write;
}

const OVERFLOW_KEY = "";

/** Limits messages per key and counts those it drops. Disposal cancels trailing messages. */
export class Throttle implements Disposable {
  /** Ordered by the start of their period. */
  readonly #entries = new Map<string, Entry>();
  readonly #options: Required<ThrottleOptions>;
  readonly #disposed = new AbortController();
  #sweptAt = -Infinity;

  constructor({ clock = monotonicClock, ...options }: ThrottleOptions) {
    const now = () => clock.now();
    this.#options = { burst: 1, keys: 1_000, trailing: false, clock, now, ...options };
  }

  /** Calls `write` unless the key has reached its limit for the current period. */
  run(key: string, write: Write): void {
    const { period, burst, keys, trailing } = this.#options;
    const now = this.#options.now();
    if (trailing) {
      this.#dropIdle(now);
      if (!this.#entries.has(key) && this.size >= keys) key = OVERFLOW_KEY;
    } else if (now - this.#sweptAt >= period) {
      // Once per period, because keys with suppressed messages stay and are passed over each time.
      this.#sweptAt = now;
      this.#dropIdle(now);
    }
    const entry = this.#entries.get(key);
    if (entry === undefined || (!trailing && now - entry.since >= period)) {
      this.#startPeriod(key, now, 1);
      if (!trailing && this.size > keys) this.#entries.delete(this.#entries.keys().next().value!);
      write(entry?.suppressed ?? 0);
    } else if (entry.written < burst) {
      entry.written++;
      write(0);
    } else {
      entry.suppressed++;
      if (!trailing) return;
      entry.pending = write;
      if (entry.suppressed === 1) void this.#writeTrailing(key, entry, now);
    }
  }

  /** Number of tracked keys. */
  get size(): number {
    return this.#entries.size;
  }

  [Symbol.dispose](): void {
    this.#disposed.abort();
  }

  #startPeriod(key: string, since: number, written: number): void {
    this.#entries.delete(key);
    this.#entries.set(key, { since, written, suppressed: 0 });
  }

  async #writeTrailing(key: string, entry: Entry, now: number): Promise<void> {
    const { clock, period, burst } = this.#options;
    await clock.sleep(Math.min(entry.since + period - now, period), this.#disposed.signal);
    if (this.#disposed.signal.aborted) return;
    this.#startPeriod(key, this.#options.now(), burst);
    entry.pending?.(entry.suppressed - 1);
  }

  /** Drops keys with no suppressed message if their period is over or the clock was set back. */
  #dropIdle(now: number): void {
    for (const [key, { since, suppressed }] of this.#entries) {
      if (since <= now && now - since < this.#options.period) return;
      if (suppressed === 0) this.#entries.delete(key);
    }
  }
}
