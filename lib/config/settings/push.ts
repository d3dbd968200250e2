/**
 * The `push` section: debouncing, mass-deletion protection and rollouts.
 *
 * @module
 */
import * as z from "zod";
import { DEFAULT_WAVES, type PushSettings, type WaveSettings } from "../../model/settings.ts";
import { type Problem, problem } from "../problem.ts";
import { duration, mapping, toModel } from "./fields.ts";

/** The `push` section. */
export const pushSchema = mapping({
  quiet: duration("A change waits until the files have been quiet for this long.", "0", "1m")
    .prefault("100ms"),
  max: duration("But never longer than this.", "1ms", "10m").prefault("1s"),
  guard: z.number().min(0, "must be from 0 to 1").max(1, "must be from 0 to 1")
    .describe("Share of the published resources that one load may remove unconfirmed.")
    .default(0.5),
  waves: mapping({
    advance: z.enum(["auto", "manual"])
      .describe("manual: a change leaves a wave only by `pinnace snapshots promote`.")
      .default(DEFAULT_WAVES.advance),
    hold: duration(
      "How long a wave has a change, from its last ACK on, before the next gets it.",
      "0",
      "168h",
    )
      .prefault(`${DEFAULT_WAVES.hold / 1000}s`),
  }).describe("How a change goes from one wave to the next.").transform(toModel<WaveSettings>())
    .optional(),
  rollback: z.enum(["off", "auto"])
    .describe("auto: when a peer refuses a change, its wave goes back to what it ACKed last.")
    .default("off").transform((mode) => mode === "auto" ? mode : undefined),
}).describe("When a change is pushed.").transform(toModel<PushSettings>()).prefault({});

/** Rejects an explicit `quiet` that exceeds `max`. The default `quiet` may exceed it. */
export function checkPush(input: z.input<typeof pushSchema>): Problem[] {
  const { quiet, max } = pushSchema.parse(input);
  if (input?.quiet === undefined || quiet <= max) return [];
  return [problem("config/value", ["push", "quiet"], "`quiet` must not be longer than `max`")];
}
