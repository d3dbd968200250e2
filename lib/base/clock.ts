/**
 * Time, handed in, so that a test can hold it.
 *
 * @module
 */
import { monotonicNow } from "./monotonic_time.ts";

/** A clock that can also be waited on. */
export interface Clock {
  /** Milliseconds since the epoch. */
  now(): number;
  /** Resolves after `ms` milliseconds, or at once when the signal is aborted; never rejects. */
  sleep(ms: number, signal: AbortSignal): Promise<void>;
}

/** The clock of the machine. */
export const systemClock: Clock = {
  now: () => Date.now(),
  sleep: (ms, signal) =>
    new Promise((resolve) => {
      if (signal.aborted) return resolve();
      const done = () => {
        clearTimeout(timer);
        signal.removeEventListener("abort", done);
        resolve();
      };
      const timer = setTimeout(done, ms);
      signal.addEventListener("abort", done);
    }),
};

/** For all that measures how long something takes: goes on evenly when the machine's clock is set. Its times are shown through `wallTimeOf`. */
export const monotonicClock: Clock = { ...systemClock, now: monotonicNow };
