/**
 * Controls a deadline in a test that also uses real sockets or workers. A short real deadline
 * would expire before their I/O whenever the machine stalls.
 *
 * @module
 */
import { until } from "./net/sockets.ts";

type Timer = ReturnType<typeof setTimeout>;

/** The longest delay that `setTimeout` accepts, in milliseconds. */
const NEVER = 2 ** 31 - 1;

/** Until disposed, timeouts of `min` to `max` milliseconds expire only through {@link expire}. */
export class HeldTimers implements Disposable {
  readonly #real = { setTimeout, clearTimeout };
  readonly #held = new Map<Timer, () => void>();

  constructor(min: number, max = min) {
    const { setTimeout: set, clearTimeout: clear } = this.#real;
    Object.assign(globalThis, {
      setTimeout: (callback: (...args: unknown[]) => void, ms = 0, ...args: unknown[]) => {
        if (ms < min || ms > max) return set(callback, ms, ...args);
        const timer = set(() => {}, NEVER);
        this.#held.set(timer, () => callback(...args));
        return timer;
      },
      clearTimeout: (timer: Timer) => {
        this.#held.delete(timer);
        clear(timer);
      },
    });
  }

  /** Number of timeouts that are neither expired nor cleared. */
  get pending(): number {
    return this.#held.size;
  }

  /** Waits until at least `count` timeouts are pending, then expires all of them. */
  async expire(count = 1): Promise<void> {
    await until(() => this.pending >= count, `${count} timeouts are pending`);
    for (const [timer, callback] of [...this.#held]) {
      if (!this.#held.has(timer)) continue; // cleared by an earlier callback
      clearTimeout(timer);
      callback();
    }
  }

  [Symbol.dispose](): void {
    for (const timer of [...this.#held.keys()]) clearTimeout(timer);
    Object.assign(globalThis, this.#real);
  }
}
