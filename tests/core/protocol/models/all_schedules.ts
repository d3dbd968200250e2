/**
 * Collects the random schedules of all protocols.
 *
 * @module
 */
import { HOSTILE_SCHEDULES } from "./hostile_schedules.ts";
import { MODEL_SCHEDULES } from "./model_schedules.ts";
import { NAME_SCHEDULES } from "./name_schedules.ts";
import type { Schedules } from "./schedules.ts";
import { SINK_SCHEDULES } from "./sink_schedules.ts";
import { TRANSITION_SCHEDULES } from "./transition_schedules.ts";

/** The schedules for every combination of machine and peer. */
export const ALL_SCHEDULES: readonly Schedules[] = [
  ...MODEL_SCHEDULES,
  ...NAME_SCHEDULES,
  ...TRANSITION_SCHEDULES,
  ...HOSTILE_SCHEDULES,
  ...SINK_SCHEDULES,
];
