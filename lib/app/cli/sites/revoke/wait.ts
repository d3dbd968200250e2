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

export async function waitForReceivers(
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
    if (elapsed >= timeout) throw notConfirmed(reasons);
    if (elapsed >= NOTE_AFTER && !isNoted) {
      await err.write("Waiting until every receiver has closed its connections.\n");
      isNoted = true;
    }
    await monotonicClock.sleep(POLL_INTERVAL, new AbortController().signal);
  }
  await out.write("No receiver holds its connections.\n");
}
