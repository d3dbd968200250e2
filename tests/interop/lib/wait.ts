/**
 * Polling helpers. Tests wait for conditions rather than fixed times, so that they pass on slow
 * machines.
 *
 * @module
 */

/**
 * The default deadline in milliseconds. It is generous, so that only real failures reach it. A job in
 * the background has a fifth of the usual share of the CPU, and so needs longer for the same work.
 */
export const DEADLINE = Deno.env.has("TEST_BACKGROUND") ? 180_000 : 60_000;

/** Both values are in milliseconds. */
export interface WaitOptions {
  readonly deadline?: number;
  /** Default: a tenth of the time waited so far, from 50 to 500. */
  readonly every?: number;
}

/** Thrown when a condition is not met before the deadline. */
export class WaitError extends Error {
  override readonly name = "WaitError";
}

/** Thrown by an attempt to end the wait immediately, because the condition can never be met. */
export class AbortWaitError extends Error {
  override readonly name = "HopelessError";
}

/**
 * Calls `attempt` until it returns something other than undefined or false without throwing, and
 * returns that value. Rejects with a {@link WaitError} at the deadline, with the last error as its
 * cause. A {@link AbortWaitError} is rethrown immediately.
 */
export async function until<T>(
  what: string,
  attempt: () => T | undefined | false | Promise<T | undefined | false>,
  options: WaitOptions = {},
): Promise<T> {
  const { deadline = DEADLINE, every } = options;
  const began = performance.now();
  const end = began + deadline;
  while (true) {
    let cause: unknown;
    try {
      const value = await attempt();
      if (value !== undefined && value !== false) return value;
    } catch (error) {
      if (error instanceof AbortWaitError) throw error;
      cause = error;
    }
    if (performance.now() >= end) {
      const seen = cause === undefined ? "" : `; last error: ${describe(cause)}`;
      throw new WaitError(`timed out after ${deadline} ms waiting for: ${what}${seen}`, { cause });
    }
    await pause(every ?? Math.min(Math.max((performance.now() - began) / 10, 50), 500));
  }
}

/** Resolves after `ms` milliseconds. Use it only for pacing, or to check that nothing happens. */
export function pause(ms: number): Promise<void> {
  return new Promise((resolve) => setTimeout(resolve, ms));
}

function describe(error: unknown): string {
  return error instanceof Error ? error.message : String(error);
}
