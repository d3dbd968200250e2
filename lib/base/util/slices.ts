/** Runs long computations in time slices, so that they do not block the event loop. */
import type { Clock } from "./clock.ts";

export interface SlicesOptions {
  /** Maximum duration of a slice, in milliseconds. Infinity runs the work in one slice. */
  readonly longest: number;
  /** Returns a time in milliseconds, with any origin. */
  readonly now: () => number;
  /** Schedules a callback to run after other pending tasks. */
  readonly defer: (next: () => void) => void;
}

/** A handle to work that has started. */
export interface SlicedTask {
  /** Whether the work has finished or was stopped. */
  readonly over: boolean;
  /** Cancels the remaining steps. */
  stop(): void;
}

/** Runs generators in time slices. */
export class Slices {
  readonly #options: SlicesOptions;

  constructor(options: SlicesOptions) {
    this.#options = options;
  }

  /**
   * Starts `work` immediately and calls `done` with its result, synchronously if one slice is
   * enough. Neither may throw.
   */
  run<Result>(work: Generator<void, Result>, done: (result: Result) => void): SlicedTask {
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

  /** Runs `work` to completion. Rejects if it throws. */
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

/** Returns a scheduler with slices of `longest` milliseconds. With 0, each step is a slice. */
export function systemSlices(longest = 15): Slices {
  return new Slices({
    longest,
    now: () => performance.now(),
    // Use a timer, because the runtime may not poll sockets before a `setImmediate` callback.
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
