/**
 * What schedules of a protocol are.
 *
 * @module
 */
import type fc from "fast-check";

/** What must hold of a protocol, and the schedules that show it. */
export interface Schedules {
  readonly title: string;
  /** Of one schedule; fails where it does not hold. */
  readonly property: fc.IRawProperty<unknown>;
}
