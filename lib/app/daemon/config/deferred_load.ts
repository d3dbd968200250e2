/** Times the first load of an unchanged restart, so that returning clients get the CPU first. */
import type { Clock } from "../../../base/util/clock.ts";

/** All in milliseconds. `QUIET` spans the pauses between the requests of a starting client. */
const MAX_DEFERRAL = 10_000;
const FIRST_CONNECTION = 3000;
const QUIET = 500;
const INTERVAL = 50;

/** The present state of the discovery server's clients. */
export interface ClientActivity {
  /** Whether a client waits for a view, or is taking a response. */
  readonly isBusy: boolean;
  readonly connections: number;
}

/** Resolves once the clients have been served, the time is up, or the signal is aborted. */
export async function waitForClients(
  clients: ClientActivity,
  clock: Clock,
  signal: AbortSignal,
): Promise<void> {
  const start = clock.now();
  let end = start + QUIET;
  let hasConnected = false;
  while (!signal.aborted && clock.now() < end) {
    await clock.sleep(Math.min(INTERVAL, end - clock.now()), signal);
    hasConnected ||= clients.connections > 0;
    const { isBusy } = clients;
    if (hasConnected && !isBusy) continue;
    const limit = start + (isBusy ? MAX_DEFERRAL : FIRST_CONNECTION);
    end = Math.max(end, Math.min(limit, clock.now() + QUIET));
  }
}
