/** Repeats a request of `pinnace join` for as long as its failure may pass. */
import { type Backoff, backoffDelay } from "../../base/util/backoff.ts";
import type { Clock } from "../../base/util/clock.ts";
import { type Setback, TransientError } from "./error.ts";

const BACKOFF: Backoff = { initial: 1000, max: 15_000 };

/** They last about 2 s, a minute and a quarter of an hour. */
const MAX_RETRIES: Readonly<Record<Setback, number>> = { unreachable: 2, unanswered: 8, busy: 80 };

/** `onWait` gets the cause before each wait that may be one of many. */
export async function withRetries<T>(
  attempt: (signal: AbortSignal) => Promise<T>,
  clock: Pick<Clock, "sleep">,
  onWait: (reason: string) => Promise<void>,
): Promise<T> {
  const { signal } = new AbortController();
  let failures = { unreachable: 0, unanswered: 0, busy: 0 };
  for (let retry = 1;; retry++) {
    try {
      return await attempt(signal);
    } catch (error) {
      if (!(error instanceof TransientError)) throw error;
      const { setback, message } = error;
      if (++failures[setback] > MAX_RETRIES[setback]) throw error;
      // The receiver is there, so its load explains the other failures.
      if (setback === "busy") failures = { ...failures, unreachable: 0, unanswered: 0 };
      if (setback !== "unreachable") await onWait(message);
      await clock.sleep(backoffDelay(retry, Math.random(), BACKOFF), signal);
    }
  }
}
