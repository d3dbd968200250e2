/** Implements `revoke --wait`. */
import { monotonicClock } from "../../../../base/util/clock.ts";
import { SetupError } from "../../certs/setup_error.ts";
import type { Screens } from "../../output/terminal.ts";

/** In milliseconds. */
const POLL_INTERVAL = 500;
const NOTE_AFTER = 3000;

/** Says, for each receiver that may still hold the site's connections, why and what to do. */
export type Pending = (elapsed: number) => Promise<readonly string[]>;

export function notConfirmed(reasons: readonly string[]): SetupError {
  return new SetupError("the revocation is recorded, but THE SITE MAY STILL BE CONNECTED", reasons);
}

/** A stage of a revocation, as the output names it. */
export interface Goal {
  readonly waiting: string;
  readonly reached: string;
  readonly missed: (reasons: readonly string[]) => SetupError;
}

export const DISCONNECTED: Goal = {
  waiting: "Waiting until every receiver has closed its connections.",
  reached: "No receiver holds its connections.",
  missed: notConfirmed,
};

export const REMOVED: Goal = {
  waiting: "Waiting until the receiver has deleted its objects.",
  reached: "Its objects are deleted.",
  missed: (reasons) =>
    new SetupError("the site is cut off, but ITS SERVICES MAY STILL GET TRAFFIC", reasons),
};

export async function waitFor(
  goal: Goal,
  pending: Pending,
  timeout: number,
  { out, err }: Screens,
): Promise<void> {
  const start = monotonicClock.now();
  let isNoted = false;
  while (true) {
    const elapsed = monotonicClock.now() - start;
    const reasons = await pending(elapsed);
    if (reasons.length === 0) break;
    if (elapsed >= timeout) throw goal.missed(reasons);
    if (elapsed >= NOTE_AFTER && !isNoted) {
      await err.write(`${goal.waiting}\n`);
      isNoted = true;
    }
    await monotonicClock.sleep(POLL_INTERVAL, new AbortController().signal);
  }
  await out.write(`${goal.reached}\n`);
}
