/** The `push` section: debouncing, mass-deletion protection and rollouts. */
import * as z from "zod";
import { DEFAULT_WAVES, type PushSettings, type WaveSettings } from "../../model/settings.ts";
import { type Problem, problem } from "../problem.ts";
import { duration, mapping, toModel } from "./fields.ts";

const DEFAULT_MAX = "1s";

export const pushSchema = mapping({
  quiet: duration(
    "Debounce time: a change is pushed once the files have been unchanged for this long.",
    "0",
    "1m",
  )
    .prefault("100ms"),
  max: duration("Maximum time that debouncing may delay a change.", "1ms", "10m").prefault(
    DEFAULT_MAX,
  ),
  guard: z.number().min(0, "must be from 0 to 1").max(1, "must be from 0 to 1")
    .describe(
      "Fraction of the published resources at which a removal needs confirmation. " +
        "1 disables the guard.",
    )
    .default(0.5),
  waves: mapping({
    advance: z.enum(["auto", "manual"])
      .describe(
        "With manual, a change advances to the next wave only by `pinnace snapshots promote`.",
      )
      .default(DEFAULT_WAVES.advance),
    hold: duration(
      "Time to wait after a wave's last ACK before the change advances to the next wave.",
      "0",
      "168h",
    )
      .prefault(`${DEFAULT_WAVES.hold / 1000}s`),
  }).describe("Controls how a change advances from one wave to the next.").transform(
    toModel<WaveSettings>(),
  )
    .optional(),
  rollback: z.enum(["off", "auto"])
    .describe("With auto, a wave rolls back to its last ACKed state if a peer rejects a change.")
    .default("off").transform((mode) => mode === "auto" ? mode : undefined),
}).describe("Controls when changes are pushed.").transform(toModel<PushSettings>()).prefault({});

/** Rejects an explicit `quiet` that exceeds `max`. The default `quiet` may exceed it. */
export function checkPush(input: z.input<typeof pushSchema>): Problem[] {
  const { quiet, max } = pushSchema.parse(input);
  if (input?.quiet === undefined || quiet <= max) return [];
  const message = `\`quiet\` (${input.quiet}) must not be longer than ` +
    `\`max\` (${input.max ?? DEFAULT_MAX})`;
  return [problem("config/value", ["push", "quiet"], message)];
}
