/** Output schema of `pinnace explain`. docs/api/explain.schema.json is generated from it. */
import * as z from "zod";
import { endpointHealthSchema } from "../../admin/checks_schema.ts";
import { findingSchema } from "../../admin/status_schema.ts";
import { blockedSchema } from "../../admin/blocked_schema.ts";

const port = z.object({
  name: z.string(),
  number: z.int(),
  protocol: z.string(),
  targetPort: z.int().optional(),
  protocolFrom: z.enum(["config", "declared", "tag", "check", "port", "default", "edge"]).optional()
    .describe("For a registry's service, what decided the protocol."),
});

const endpoint = z.object({
  address: z.string(),
  ports: z.record(z.string(), z.int()),
  labels: z.record(z.string(), z.string()),
  locality: z.string().optional(),
  network: z.string().optional(),
  weight: z.int().optional(),
  state: z.enum(["in service", "draining", "withdrawn", "standby"]).describe(
    "`withdrawn` and `standby` appear only with --running.",
  ),
  why: z.string().optional().describe(
    "The reason that the endpoint has this state, if it is not obvious.",
  ),
});

const object = z.object({
  kind: z.string(),
  name: z.string(),
  bytes: z.int(),
  version: z.string(),
  file: z.string(),
  madeOf: z.array(z.string()).describe(
    "The service keys that generate the object. Empty if no specific key does.",
  ),
});

const rule = z.object({
  kind: z.enum(["VirtualService", "DestinationRule"]),
  name: z.string(),
  standing: z.enum(["followed", "overruled", "wider"])
    .describe("`wider` means that a rule for a more specific host takes precedence."),
  noHttpPort: z.literal(true).optional().describe(
    "The rule has no effect: it has only HTTP routes, and no port of the service carries HTTP.",
  ),
});

const audience = z.object({
  who: z.string().describe("A `peers` rule or a sink."),
  gets: z.boolean(),
  why: z.string().optional(),
});

const servedResource = z.object({
  type: z.string(),
  name: z.string(),
  bytes: z.int(),
  shared: z.boolean().describe("Whether other services contribute to the resource."),
  says: z.array(z.string()).describe("A summary of this service's part of the resource."),
});

const client = z.object({
  gets: z.array(servedResource),
  without: z.array(z.object({
    what: z.string().describe("What this client type does not receive, and why."),
    rule: z.string().optional(),
    docs: z.string().optional(),
  })),
  lookUps: z.array(z.string()).describe(
    "DNS names that Pinnace resolves at run time for this client type.",
  ),
});

/** Schema of `pinnace explain --format json`. */
export const explanationSchema = z.object({
  service: z.string().describe("namespace/name"),
  file: z.string().describe("The file that defines the service, or the name of its source."),
  line: z.int().optional(),
  column: z.int().optional(),
  hosts: z.array(z.object({
    host: z.string(),
    takenBy: z.string().optional().describe(
      "The service that xDS clients reach at this host instead.",
    ),
  })),
  aliases: z.array(z.string()),
  addresses: z.array(z.string()),
  ports: z.array(port),
  location: z.string(),
  resolution: z.string(),
  selector: z.record(z.string(), z.string()).optional(),
  endpoints: z.array(endpoint),
  blocked: blockedSchema.optional().describe(
    "With --running, the objects of this name that a destination does not serve, if any.",
  ),
  health: z.array(endpointHealthSchema).optional().describe(
    "With --running, the results of the service's health checks, if it has any.",
  ),
  objects: z.array(object),
  traffic: z.array(rule).describe("The traffic rules for the service, in order of precedence."),
  exportTo: z.array(z.string()),
  visibleTo: z.string(),
  audiences: z.array(audience),
  findings: z.array(findingSchema.extend({ docs: z.string() })),
  clients: z.partialRecord(z.enum(["istio", "envoy", "grpc", "dubbo"]), client),
});

/** The explanation of one service. */
export type Explanation = z.infer<typeof explanationSchema>;

/** The resources that one client type receives for the service. */
export type ClientExplanation = z.infer<typeof client>;
