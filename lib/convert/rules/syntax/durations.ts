/**
 * Durations as Istio's validation takes them: whole milliseconds, one at least.
 *
 * @module
 */
import type { Duration } from "../../../wire/messages.ts";
import type { Path, Report } from "../rule.ts";

const SECOND = 1_000_000_000n;
const MILLISECOND = 1_000_000n;
const LONGEST = 2n ** 63n - 1n;

/** A duration in nanoseconds as Go holds it: what 64 bits cannot hold becomes the longest that they can. */
export function toNanos({ seconds, nanos }: Duration): bigint {
  const whole = BigInt(seconds) * SECOND;
  // Seconds that are too many by themselves no nanoseconds bring back.
  return clamped(whole) === whole ? clamped(whole + BigInt(nanos)) : clamped(whole);
}

/** Whether a duration is whole milliseconds, and one at least. */
export function isMilliseconds(duration: Duration): boolean {
  const nanos = toNanos(duration);
  return nanos >= MILLISECOND && nanos % MILLISECOND === 0n;
}

/** Whether a duration is less than a millisecond either way, which some fields take for "none". */
export function isNearZero(duration: Duration): boolean {
  return toNanos(duration) / MILLISECOND === 0n;
}

/** Reports a duration, where there is one, that is not whole milliseconds, or less than one. */
export function checkDuration(path: Path, duration: Duration | undefined, report: Report): void {
  if (duration === undefined || isMilliseconds(duration)) return;
  report({
    path,
    message: toNanos(duration) < MILLISECOND
      ? "a duration is a millisecond at least"
      : "Istio takes no part of a millisecond",
    hint: "write 1ms, 30s, 5m or 1.5h",
  });
}

function clamped(nanos: bigint): bigint {
  if (nanos > LONGEST) return LONGEST;
  return nanos < -LONGEST - 1n ? -LONGEST - 1n : nanos;
}
