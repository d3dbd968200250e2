/**
 * Defines the type shared by all protocol schedules.
 *
 * @module
 */
import type fc from "../../../fast_check.ts";

/** A named property of a protocol, checked over random schedules. */
export interface Schedules {
  readonly title: string;
  /** Runs one schedule and fails if the property is violated. */
  readonly property: fc.IRawProperty<unknown>;
}
