/**
 * A gRPC proxy answers our PINGs itself, so a dead source behind it seems alive. A Pinnace source
 * announces the interval of its heartbeat in a header, and this file detects a stream that is
 * silent for longer.
 */
import { HEARTBEAT_HEADER } from "../../../base/model/stream_headers.ts";
import type { Clock } from "../../../base/util/clock.ts";
import type { PushStream } from "../../../core/net/grpc/push_stream.ts";

/** How late a heartbeat may be, in milliseconds. Equal to the PING timeout. */
const GRACE = 20_000;

/**
 * Resolves with the reason to close a stream that has been idle for longer than its heartbeat
 * allows. Resolves with undefined when the stream ends, or at once if it announced no heartbeat.
 * `lastSent` is the time of our last message, which restarts the source's heartbeat timer.
 */
export async function awaitSilence(
  { metadata, signal, traffic }: Pick<PushStream, "metadata" | "signal" | "traffic">,
  clock: Clock,
  lastSent: () => number,
): Promise<string | undefined> {
  const announced = metadata[HEARTBEAT_HEADER]?.[0] ?? "";
  if (!/^[1-9]\d{0,8}$/.test(announced)) return undefined;
  const limit = Number(announced) + GRACE;
  for (let idle = 0; idle < limit;) {
    await clock.sleep(limit - idle, signal);
    if (signal.aborted) return undefined;
    idle = Math.min(traffic.receiveIdle, traffic.sendIdle, clock.now() - lastSent());
  }
  return `no heartbeat from the source for ${limit / 1000} s`;
}
