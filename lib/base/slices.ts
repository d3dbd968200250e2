/**
 * Work that takes long, done in slices, so that it holds up nothing else.
 *
 * @module
 */
import type { Clock } from "./clock.ts";

/** How slices are cut. */
export interface SlicesOptions {
  /** Longest slice. Milliseconds; Infinity: all at once. */
  readonly longest: number;
  /** Milliseconds; only differences count. */
  readonly now: () => number;
  /** Calls back soon, after whatever else waits. */
  readonly defer: (next: () => void) => void;
}

/** Work that was begun. */
export interface Sliced {
  /** Whether it was finished or stopped. */
  readonly over: boolean;
  /** Goes on no further. */
  stop(): void;
}

/** Does work in slices. */
export class Slices {
  readonly #options: SlicesOptions;

  constructor(options: SlicesOptions) {
    this.#options = options;
  }

  /** Begins work at once; `done` is called with its result, before this returns if one slice is enough. Neither may throw. */
  run<Result>(work: Generator<void, Result>, done: (result: Result) => void): Sliced {
    const { longest, now, defer } = this.#options;
    let over = false;
    const slice = () => {
      const until = now() + longest;
      do {
        if (over) return;
        const step = work.next();
        if (step.done === true) {
          over = true;
          return done(step.value);
        }
      } while (now() < until);
      defer(slice);
    };
    slice();
    return {
      get over() {
        return over;
      },
      stop: () => void (over = true),
    };
  }

  /** Runs work to its end. Rejects if the work throws. */
  finish<Result>(work: Generator<void, Result>): Promise<Result> {
    return new Promise((resolve, reject) => {
      function* guarded() {
        try {
          resolve(yield* work);
        } catch (error) {
          reject(error);
        }
      }
      this.run(guarded(), () => {});
    });
  }
}

/** Returns slices of `longest` milliseconds. With 0, each step is a slice. */
export function systemSlices(longest = 15): Slices {
  return new Slices({
    longest,
    now: () => performance.now(),
    // A timer, because the runtime may not poll sockets before a `setImmediate` callback.
    defer: (next) => void setTimeout(next, 0),
  });
}

/** Yields the items in batches and lets the event loop run between them. Stops when aborted. */
export async function* inBatches<Item>(
  items: readonly Item[],
  size: number,
  clock: Clock,
  signal: AbortSignal,
): AsyncGenerator<Item[], void> {
  for (let at = 0; at < items.length && !signal.aborted; at += size) {
    yield items.slice(at, at + size);
    if (at + size < items.length) await clock.sleep(0, signal);
  }
}
