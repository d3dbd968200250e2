/** Times the first load of an unchanged restart, so that returning clients get the CPU first. */
import type { Clock } from "../../base/clock.ts";

/**
 * All in milliseconds. `MIN_DEFERRAL` spans the time until the first client connects, and `QUIET`
 * the pauses between the requests of a starting client.
 */
const MIN_DEFERRAL = 1000;
const MAX_DEFERRAL = 10_000;
const QUIET = 500;
const INTERVAL = 50;

/** Resolves once the clients have been served, the time is up, or the signal is aborted. */
export async function waitForClients(
  isBusy: () => boolean,
  clock: Clock,
  signal: AbortSignal,
): Promise<void> {
  const deadline = clock.now() + MAX_DEFERRAL;
  let end = clock.now() + MIN_DEFERRAL;
  while (!signal.aborted && clock.now() < end) {
    await clock.sleep(Math.min(INTERVAL, end - clock.now()), signal);
    if (isBusy()) end = Math.min(deadline, Math.max(end, clock.now() + QUIET));
  }
}
