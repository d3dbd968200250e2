/**
 * Controls a deadline in a test that also uses real sockets or workers. A short real deadline
 * would expire before their I/O whenever the machine stalls.
 *
 * @module
 */
import { until } from "./core/net/sockets.ts";

type Timer = ReturnType<typeof setTimeout>;

/** A timeout is held for at most this many milliseconds, so a broken test fails and does not hang. */
const MAX_HOLD = 30_000;

/** Until disposed, timeouts of `min` to `max` milliseconds wait for {@link expire}. */
export class HeldTimers implements Disposable {
  readonly #real = { setTimeout, clearTimeout };
  readonly #held = new Map<Timer, () => void>();

  constructor(min: number, max = min) {
    const { setTimeout: set, clearTimeout: clear } = this.#real;
    Object.assign(globalThis, {
      setTimeout: (callback: (...args: unknown[]) => void, ms = 0, ...args: unknown[]) => {
        if (ms < min || ms > max) return set(callback, ms, ...args);
        const timer: Timer = set(() => this.#fire(timer), MAX_HOLD);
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
    for (const timer of [...this.#held.keys()]) this.#fire(timer);
  }

  #fire(timer: Timer): void {
    const callback = this.#held.get(timer); // an earlier callback may have cleared it
    clearTimeout(timer);
    callback?.();
  }

  [Symbol.dispose](): void {
    for (const timer of [...this.#held.keys()]) clearTimeout(timer);
    Object.assign(globalThis, this.#real);
  }
}
