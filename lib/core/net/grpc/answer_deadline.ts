/** A deadline for a peer's response that does not expire in the middle of a transfer. */
import type { Clock } from "../../../base/util/clock.ts";
import { DEFAULT_MAX_FRAME_SIZE } from "../http2/frames.ts";
import type { Traffic } from "../http2/traffic.ts";

/** Poll interval once the deadline is extended, in milliseconds. */
const POLL_INTERVAL = 1000;

/**
 * Waits `ms` milliseconds, and then for as long as a message is in transit in either direction and
 * has moved within the last `ms`. Returns at once when the stream ends.
 */
export async function answerDeadline(
  { signal, traffic }: { readonly signal: AbortSignal; readonly traffic: Traffic },
  clock: Clock,
  ms: number,
): Promise<void> {
  await clock.sleep(ms, signal);
  while (!signal.aborted && isTransferring(traffic, ms)) await clock.sleep(POLL_INTERVAL, signal);
}

function isTransferring(traffic: Traffic, within: number): boolean {
  const uploading = traffic.sent - traffic.delivered >= DEFAULT_MAX_FRAME_SIZE;
  return (traffic.midMessage && traffic.receiveIdle < within) ||
    (uploading && traffic.sendIdle < within);
}
