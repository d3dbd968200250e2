/** Schema of `/api/v1/blocked`, and of `blocked` in the status. */
import * as z from "zod";
import { time } from "./event_schema.ts";
import { BLOCK_CODES } from "../../base/model/blocks.ts";

export const blockedItemSchema = z.object({
  destination: z.string().optional().describe("The sink or peer that does not serve the object."),
  source: z.string().optional().describe("The object's source, if this instance blocks it."),
  kind: z.string(),
  name: z.string().describe("namespace/name."),
  code: z.string().describe(`One of ${Object.keys(BLOCK_CODES).join(", ")}.`),
  since: time,
  reason: z.string(),
  remedy: z.string(),
  waitsFor: z.string().optional().describe(
    "The kind and name of the blocked object that this change depends on. The cause is that object's.",
  ),
  staleEndpoints: z.boolean().optional().describe(
    "Whether the destination still has endpoints that the newest version lacks.",
  ),
});

export const blockedSchema = z.object({
  count: z.int().describe("Number of blocked objects, including those that are not listed."),
  objects: z.array(blockedItemSchema),
});

export type BlockedItem = z.infer<typeof blockedItemSchema>;
export type BlockedList = z.infer<typeof blockedSchema>;
