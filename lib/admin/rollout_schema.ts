/** Schema of the `rollout` field of `/api/v1/status`. */
import * as z from "zod";
import { PHASES } from "../rollout/wave.ts";

const time = z.iso.datetime().describe("RFC 3339 timestamp in UTC.");

export const rolloutSchema = z.object({
  pin: z.object({ snapshot: z.string(), since: time }).optional()
    .describe("The pinned snapshot, which every peer is served instead of the published one."),
  waves: z.array(z.object({
    wave: z.int(),
    phase: z.enum(PHASES),
    snapshot: z.string().describe("ID of the snapshot served to this wave."),
    passed: z.string().describe("ID of the snapshot passed to the next wave."),
    streams: z.int(),
    waitingFor: z.array(z.string()).readonly().describe(
      "The first 20 peers that have not responded yet.",
    ),
    holdLeftMs: z.int().optional(),
    parked: z.object({
      peer: z.string(),
      message: z.string(),
      since: time,
      count: z.int(),
      resources: z.array(z.string()).readonly().describe("The first 20 parked resources."),
      rolledBack: z.boolean(),
    }).optional().describe("A rejected change, which later waves do not receive."),
  })),
});
