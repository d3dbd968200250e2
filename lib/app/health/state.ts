/** Thresholds and flap damping: turns check results into a state. It has no I/O or clock. */
import type { CheckTiming } from "../../base/model/health_check.ts";

export interface CheckState {
  readonly state: "unknown" | "healthy" | "unhealthy";
  /** Consecutive results. One of the two is 0. */
  readonly failures: number;
  readonly passes: number;
  /** The number of times in a row that the target failed again soon after a recovery. */
  readonly flaps: number;
  /** The number of checks for which a new failure still counts as a flap. */
  readonly probation: number;
}

export const UNKNOWN: CheckState = {
  state: "unknown",
  failures: 0,
  passes: 0,
  flaps: 0,
  probation: 0,
};

/** A target that lasts this many checks after a recovery has stopped flapping. */
const PROBATION = 30;

/** Each flap doubles the passes that a recovery needs, up to this many times. */
const MAX_FLAPS = 4;

/** The longest recovery that damping may cause, in milliseconds. */
const MAX_DAMPING = 300_000;

/** Returns the number of consecutive passes that end the state `unhealthy`. */
export function passesNeeded(flaps: number, { healthyAfter, interval }: CheckTiming): number {
  const damped = healthyAfter * 2 ** Math.min(flaps, MAX_FLAPS);
  return Math.max(healthyAfter, Math.min(damped, Math.floor(MAX_DAMPING / interval)));
}

/** Returns the state after one more check. */
export function afterCheck(before: CheckState, passed: boolean, timing: CheckTiming): CheckState {
  const failures = passed ? 0 : before.failures + 1;
  const passes = passed ? before.passes + 1 : 0;
  const { state, flaps, probation } = before;
  if (state === "unhealthy") {
    return passes < passesNeeded(flaps, timing)
      ? { state, failures, passes, flaps, probation }
      : { state: "healthy", failures, passes, flaps, probation: PROBATION };
  }
  if (failures >= timing.unhealthyAfter) {
    const relapses = probation > 0 ? Math.min(flaps + 1, MAX_FLAPS) : 0;
    return { state: "unhealthy", failures, passes, flaps: relapses, probation: 0 };
  }
  // Only passes count, so that a high `unhealthyAfter` cannot outlast the probation.
  if (!passed) return { state, failures, passes, flaps, probation };
  return { state: "healthy", failures, passes, flaps, probation: Math.max(0, probation - 1) };
}
