/** Schema of the change log at `/api/v1/events`. It generates docs/api/events.schema.json. */
import * as z from "zod";
import type { Cause } from "../../base/model/cause.ts";

export const time = z.iso.datetime().describe("RFC 3339 timestamp in UTC.");

const cause: z.ZodType<Cause> = z.discriminatedUnion("kind", [
  z.object({
    kind: z.literal("file"),
    name: z.string(),
    what: z.enum(["added", "changed", "removed"]),
  }),
  z.object({ kind: z.literal("source"), name: z.string() }),
  z.object({ kind: z.literal("settings") }),
  z.object({ kind: z.literal("confirmed"), id: z.string() }).describe(
    "An operator confirmed a held change.",
  ),
  z.object({ kind: z.literal("start") }).describe(
    "The process started and restored the stored snapshot or loaded its first configuration.",
  ),
  z.object({ kind: z.literal("more"), count: z.int() }).describe(
    "Counts the causes beyond the first 100.",
  ),
]);

const names = z.object({
  count: z.int(),
  names: z.array(z.string()).describe("The first 50 names."),
});

const difference = z.object({ added: names, changed: names, removed: names });

export const eventSchema = z.object({
  seq: z.int().describe("Sequence number. Starts at 1 when the process starts."),
  id: z.string().describe("ID of the published snapshot."),
  at: time.describe("When the snapshot was published."),
  changedAt: time.describe("When the earliest of its changes was detected."),
  causes: z.array(cause).describe("The causes of all changes that were published together."),
  services: difference.describe("Changes to services, named namespace/name."),
  resources: difference.describe("Changes to resources, named kind/namespace/name."),
  otherResources: difference.optional().describe(
    "Those of `resources` that are part of no service. Absent in 0.10.0.",
  ),
  answers: z.object({
    acks: z.int(),
    nacks: z.int(),
    lost: z.int().describe("Pushes whose stream closed before an ACK or NACK arrived."),
    pending: z.int().describe("Pushes that are waiting for an ACK or NACK."),
    slowestMs: z.number().optional().describe(
      "Milliseconds from detecting the change to the slowest ACK or NACK.",
    ),
  }).describe("Responses from peers that were already subscribed."),
});

/** The response body of `/api/v1/events`. */
export const eventsSchema = z.object({
  events: z.array(eventSchema).describe("Published changes, newest first."),
});

/** A published change. */
export type ChangeEvent = z.infer<typeof eventSchema>;
