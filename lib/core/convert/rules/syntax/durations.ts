/** Validates durations as Istio does: they must be whole milliseconds, and at least 1 ms. */
import type { Duration } from "../../../../base/wire/messages.ts";
import type { Path } from "../../../../base/util/value_path.ts";
import type { Report } from "../rule.ts";

const SECOND = 1_000_000_000n;
const MILLISECOND = 1_000_000n;
const MAX_NANOS = 2n ** 63n - 1n;

/** Converts a duration to nanoseconds, saturating at the int64 limits as Go does. */
export function toNanos({ seconds, nanos }: Duration): bigint {
  const whole = BigInt(seconds) * SECOND;
  // If the seconds alone overflow, the result saturates regardless of the nanoseconds.
  return clamped(whole) === whole ? clamped(whole + BigInt(nanos)) : clamped(whole);
}

/** Whether a duration is a whole number of milliseconds, and at least 1 ms. */
export function isMilliseconds(duration: Duration): boolean {
  const nanos = toNanos(duration);
  return nanos >= MILLISECOND && nanos % MILLISECOND === 0n;
}

/** Whether a duration is within 1 ms of zero (exclusive), which some fields treat as disabled. */
export function isNearZero(duration: Duration): boolean {
  return toNanos(duration) / MILLISECOND === 0n;
}

/** Reports a duration that is under 1 ms or is not whole milliseconds. Ignores undefined. */
export function checkDuration(path: Path, duration: Duration | undefined, report: Report): void {
  if (duration === undefined || isMilliseconds(duration)) return;
  report({
    path,
    message: toNanos(duration) < MILLISECOND
      ? "duration must be at least 1ms"
      : "duration must be a whole number of milliseconds",
    hint: "use a value such as 1ms, 30s, 5m or 1.5h",
  });
}

function clamped(nanos: bigint): bigint {
  if (nanos > MAX_NANOS) return MAX_NANOS;
  return nanos < -MAX_NANOS - 1n ? -MAX_NANOS - 1n : nanos;
}
