/**
 * Liveness check. A running process can still be stuck, so this checks that both the event loop and
 * the push loop make progress.
 *
 * @module
 */

/** Interval between heartbeats, in milliseconds. */
const BEAT = 500;

/** Number of samples behind {@link Heartbeat.delay}, which covers one minute. */
const REMEMBERED = 120;

/** The process is unhealthy if either loop stalls for longer than this many milliseconds. */
const DEAD = 15_000;

/** Progress of the push loop. */
export interface PushLoop {
  /** Whether any push is queued. */
  readonly waiting: boolean;
  /** When a write last started, progressed or finished, in milliseconds. */
  readonly progressedAt: number;
}

export type Health = { readonly ok: true } | { readonly ok: false; readonly reason: string };

/** Monitors the event loop and the push loop. Disposal stops the timer. */
export class Heartbeat implements Disposable {
  readonly #now: () => number;
  readonly #pushLoop: () => PushLoop;
  readonly #beats: Disposable;
  readonly #delays: number[] = [];
  #beatAt: number;

  /** `now` returns milliseconds from any origin. `every` starts a repeating timer. */
  constructor(
    now: () => number,
    pushLoop: () => PushLoop,
    every: (ms: number, beat: () => void) => Disposable = everySystem,
  ) {
    this.#now = now;
    this.#pushLoop = pushLoop;
    this.#beatAt = now();
    this.#beats = every(BEAT, () => this.#beat());
  }

  /** The maximum event loop delay over the last minute, including the current delay, in seconds. */
  get delay(): number {
    return Math.max(...this.#delays, this.#late()) / 1000;
  }

  /** Checks that both loops are making progress. */
  check(): Health {
    // This check runs on the event loop itself, so it also considers the last recorded delay.
    const late = Math.max(this.#delays.at(-1) ?? 0, this.#late());
    if (late > DEAD) return { ok: false, reason: "the event loop is stalled" };
    const { waiting, progressedAt } = this.#pushLoop();
    if (waiting && this.#now() - progressedAt > DEAD) {
      return { ok: false, reason: "queued pushes are making no progress" };
    }
    return { ok: true };
  }

  [Symbol.dispose](): void {
    this.#beats[Symbol.dispose]();
  }

  /** Returns how many milliseconds the next heartbeat is overdue. */
  #late(): number {
    return Math.max(0, this.#now() - this.#beatAt - BEAT);
  }

  #beat(): void {
    this.#delays.push(this.#late());
    if (this.#delays.length > REMEMBERED) this.#delays.shift();
    this.#beatAt = this.#now();
  }
}

/** Starts an interval timer that does not keep the process alive. */
function everySystem(ms: number, beat: () => void): Disposable {
  const timer = setInterval(beat, ms) as unknown as number; // Node's types return a Timeout
  Deno.unrefTimer(timer);
  return { [Symbol.dispose]: () => clearInterval(timer) };
}
