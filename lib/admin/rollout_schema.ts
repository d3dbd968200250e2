/**
 * The rollout as `/api/v1/status` shows it.
 *
 * @module
 */
import * as z from "zod";
import { PHASES } from "../rollout/wave.ts";

const time = z.iso.datetime().describe("RFC 3339, UTC");

/** The schema of `rollout` in the status. */
export const rolloutSchema = z.object({
  pin: z.object({ snapshot: z.string(), since: time }).optional()
    .describe("what every peer is served, whatever is published"),
  waves: z.array(z.object({
    wave: z.int(),
    phase: z.enum(PHASES),
    snapshot: z.string().describe("what its peers are served"),
    passed: z.string().describe("what the next wave gets"),
    streams: z.int(),
    waitingFor: z.array(z.string()).readonly().describe("the first 20 whose answer is missing"),
    holdLeftMs: z.int().optional(),
    parked: z.object({
      peer: z.string(),
      message: z.string(),
      since: time,
      count: z.int(),
      resources: z.array(z.string()).readonly().describe("the first 20"),
      rolledBack: z.boolean(),
    }).optional().describe("what was refused, and is kept from later waves"),
  })),
});
