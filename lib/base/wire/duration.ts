/** Builds `google.protobuf.Duration` messages. */
import type { Duration } from "../../../proto/google_messages.ts";

/** Converts milliseconds to a Duration. */
export function durationOf(ms: number): Duration {
  const seconds = Math.floor(ms / 1000);
  return { seconds, nanos: Math.floor((ms - seconds * 1000) * 1_000_000) };
}
