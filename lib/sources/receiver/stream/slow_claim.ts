/**
 * A replica must take a source's Lease before it answers the source's MCP stream, which can be slow
 * when it takes over from another replica. An edge gives up on a silent stream after 5 s, but adds
 * its heartbeat interval once a message has begun to arrive. This file therefore sends the
 * beginning of a message during the wait.
 *
 * A whole message would not do: an edge regards a receiver that has answered and requested nothing
 * as up to date, and would release the next wave.
 */
import type { Clock } from "../../../base/util/clock.ts";
import type { PushStream } from "../../../core/net/grpc/push_stream.ts";
import { labelOf } from "../../../core/server/session/duplicate_streams.ts";

/** The message is begun once taking the Lease has lasted this many milliseconds. */
export const SLOW_CLAIM = 1000;

/** Begins the first message, with these response headers, unless it is disposed in time. */
export function announceSlowClaim(
  stream: PushStream,
  headers: Readonly<Record<string, string>>,
  clock: Clock,
): Disposable {
  const timer = new AbortController();
  void clock.sleep(SLOW_CLAIM, timer.signal).then(() => {
    const isEdge = labelOf(stream) !== undefined;
    if (timer.signal.aborted || stream.signal.aborted || !isEdge) return;
    stream.sendHeaders?.(headers);
    stream.beginMessage?.();
  });
  return { [Symbol.dispose]: () => timer.abort(null) };
}
