/**
 * The lines of `/api/v1/resources`. The schema is the source; docs/api/resources.schema.json is made of
 * it.
 *
 * @module
 */
import * as z from "zod";

/** The first line: what is listed. */
const head = z.object({
  snapshot: z.string().describe("id of the snapshot whose resources follow"),
  instance: z.string(),
  resources: z.int().describe("how many lines follow before the last"),
});

/** A line each resource, kind by kind, by name. */
const one = z.object({
  kind: z.string(),
  name: z.string().describe("namespace/name"),
  version: z.string().describe("hash of its content"),
  source: z.string().optional().describe("which other source gave it; absent: it is our own"),
  bytes: z.base64().describe("an istio.mcp.v1alpha1.Resource, as sinks get it"),
});

/** The last line: without it the answer was cut off. */
const end = z.object({ end: z.literal(true) });

/** The schema of a line. */
export const resourceLineSchema = z.union([head, one, end]);

/** A line. */
export type ResourceLine = z.infer<typeof resourceLineSchema>;
