/** Schema of the lines of `/api/v1/resources`. It generates docs/api/resources.schema.json. */
import * as z from "zod";

/** The first line, which identifies the snapshot. */
const headerLine = z.object({
  snapshot: z.string().describe("ID of the listed snapshot."),
  instance: z.string(),
  resources: z.int().describe("Number of resource lines that follow."),
  hasChecks: z.boolean().optional().describe("Set if the health checks follow the resources."),
  hasKeys: z.boolean().optional().describe("Set if the request has `keys=true`."),
});

/** One line per resource, grouped by kind and sorted by name. */
const resourceLine = z.object({
  kind: z.string(),
  name: z.string().describe("Resource name, as namespace/name."),
  version: z.string().describe("Hash of the resource's content."),
  source: z.string().optional().describe(
    "The source that provided the resource. Absent for local resources.",
  ),
  isManifest: z.boolean().optional().describe(
    "With `keys=true`, set for a local resource that is written as a manifest.",
  ),
  bytes: z.base64().describe(
    "The encoded istio.mcp.v1alpha1.Resource, as sent to sinks. Without a credential, its secrets are hidden.",
  ),
});

/** With `checks=true`, one line for each local service that has a health check. */
const checkLine = z.object({
  service: z.string().describe("namespace/name."),
  healthCheck: z.record(z.string(), z.json()).describe(
    "Its settings, without the headers' values.",
  ),
});

/** With `keys=true`, one line for each local service that has keys which its resources do not show. */
const keysLine = z.object({
  service: z.string().describe("namespace/name."),
  keys: z.record(z.string(), z.union([z.string(), z.record(z.string(), z.string())])).describe(
    "As texts for `pinnace diff`, without secrets. Their wording may change.",
  ),
});

/** The last line. A response without it was truncated. */
const endLine = z.object({ end: z.literal(true) });

export const resourceLineSchema = z.union([headerLine, resourceLine, checkLine, keysLine, endLine]);

export type ResourceLine = z.infer<typeof resourceLineSchema>;
