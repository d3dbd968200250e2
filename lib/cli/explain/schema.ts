/**
 * What `pinnace explain` has to say of a service. The schema is the source; docs/api/explain.schema.json
 * is made of it.
 *
 * @module
 */
import * as z from "zod";
import { findingSchema } from "../../admin/status_schema.ts";

const port = z.object({
  name: z.string(),
  number: z.int(),
  protocol: z.string(),
  targetPort: z.int().optional(),
});

const endpoint = z.object({
  address: z.string(),
  ports: z.record(z.string(), z.int()),
  labels: z.record(z.string(), z.string()),
  locality: z.string().optional(),
  network: z.string().optional(),
  weight: z.int().optional(),
  state: z.enum(["in service", "draining"]),
  why: z.string().optional().describe("what a person may wonder about"),
});

const object = z.object({
  kind: z.string(),
  name: z.string(),
  bytes: z.int(),
  version: z.string(),
  file: z.string(),
  madeOf: z.array(z.string()).describe("keys of the service; empty: the whole of it"),
});

const rule = z.object({
  kind: z.enum(["VirtualService", "DestinationRule"]),
  name: z.string(),
  standing: z.enum(["followed", "overruled", "wider"])
    .describe("wider: it is for a wildcard, and another is for the host"),
});

const audience = z.object({
  who: z.string().describe("a rule of peers, or a sink"),
  gets: z.boolean(),
  why: z.string().optional(),
});

const given = z.object({
  type: z.string(),
  name: z.string(),
  bytes: z.int(),
  shared: z.boolean().describe("others have a part in it"),
  says: z.array(z.string()).describe("the service's part of it, in short"),
});

const client = z.object({
  gets: z.array(given),
  without: z.array(z.object({
    what: z.string().describe("what such clients do not get, and why"),
    rule: z.string().optional(),
    docs: z.string().optional(),
  })),
  lookUps: z.array(z.string()).describe("names that a running Pinnace looks up for such clients"),
});

/** The schema of an explanation. */
export const explanationSchema = z.object({
  service: z.string().describe("namespace/name"),
  file: z.string(),
  line: z.int().optional(),
  column: z.int().optional(),
  hosts: z.array(z.object({
    host: z.string(),
    takenBy: z.string().optional().describe("for clients of xDS it leads to this service instead"),
  })),
  aliases: z.array(z.string()),
  addresses: z.array(z.string()),
  ports: z.array(port),
  location: z.string(),
  resolution: z.string(),
  selector: z.record(z.string(), z.string()).optional(),
  endpoints: z.array(endpoint),
  objects: z.array(object),
  traffic: z.array(rule).describe("what directs its traffic, in the order in which it counts"),
  exportTo: z.array(z.string()),
  visibleTo: z.string(),
  audiences: z.array(audience),
  findings: z.array(findingSchema.extend({ docs: z.string() })),
  clients: z.partialRecord(z.enum(["istio", "envoy", "grpc", "dubbo"]), client),
});

/** An explanation. */
export type Explanation = z.infer<typeof explanationSchema>;

/** What one kind of client gets. */
export type ClientExplanation = z.infer<typeof client>;
