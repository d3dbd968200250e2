/** The structural schema of one service. The rules in `core/convert/` check its validity in a mesh. */
import * as z from "zod";
import { LOCATIONS, RESOLUTIONS } from "../../../base/model/service.ts";
import { expandable, mapping, portNumber, text, texts } from "../settings/fields.ts";
import { advised } from "../settings/traits.ts";
import { retriesSchema, timeoutSchema, tlsSchema } from "./call_schema.ts";
import { healthCheckSchema } from "./health_schema.ts";
import {
  failoverSchema,
  minHealthySchema,
  POLICY_EXAMPLE,
  splitSchema,
  subsetsSchema,
  toClusterSchema,
  trafficPolicySchema,
} from "./traffic_schema.ts";
import {
  addressAdvice,
  endpointsAdvice,
  exportAdvice,
  locationAdvice,
  mappingAdvice,
  portsAdvice,
  selectorAdvice,
  shortPortAdvice,
  weightAdvice,
} from "./value_advice.ts";

/** A port's short form, `number[:targetPort][/PROTOCOL]`: `443`, `443/HTTP`, `443:8443/GRPC`. */
export const SHORT_PORT = /^(\d{1,5})(?::(\d{1,5}))?(?:\/([A-Za-z0-9_-]+))?$/;

const SHORT_PORT_FORM =
  "must be a port in the form number[:targetPort][/PROTOCOL], such as 443:8443/GRPC or 80/HTTP";

const shortPort = z.string()
  .regex(SHORT_PORT, SHORT_PORT_FORM)
  .refine((port) => {
    const match = SHORT_PORT.exec(port);
    return match === null || [match[1], match[2] ?? "1"].every((n) => isPort(Number(n)));
  }, "must have port numbers from 1 to 65535")
  .meta({
    description:
      "Port in the form number[:targetPort][/PROTOCOL]. Its name is generated, such as grpc-443.",
    examples: ["443:8443/GRPC", "80/HTTP", "5432"],
  });

const longPort = mapping(
  {
    name: text("Port name. Default: the lower-case protocol and the number, such as grpc-443.")
      .optional(),
    number: portNumber("Port that clients connect to."),
    protocol: text("Protocol: HTTP, HTTPS, HTTP2, GRPC, TLS, TCP, MONGO, … Default: TCP.")
      .optional(),
    targetPort: portNumber("Port on the endpoints. Default: the same as `number`.").optional(),
  },
  { neighbours: enclosingService },
);

const portSchema = z.union([
  portNumber("TCP port number. Its name is generated, such as tcp-5432."),
  advised(shortPort, shortPortAdvice),
  longPort,
]);

const labels = advised(
  texts("Labels. Values must be strings, so quote numbers."),
  mappingAdvice("{ app: web }"),
);

const ADDRESS_FORMS = "IP address or DNS name with an optional :port, or unix:///path.";

const longEndpoint = mapping(
  {
    address: advised(
      expandable(`${ADDRESS_FORMS} Required unless \`network\` is set.`),
      addressAdvice,
    )
      .optional(),
    ports: z.record(z.string(), portNumber("Port on this endpoint."))
      .describe("Overrides of `targetPort` for this endpoint, by service port name.")
      .optional(),
    labels: labels.optional(),
    network: text("Network of the endpoint.").optional(),
    locality: text("Locality in the form region/zone/subzone.").optional(),
    weight: advised(z.int(), weightAdvice).min(0, "must be at least 0").max(
      4294967295,
      "must be at most 4294967295",
    )
      .describe("Load-balancing weight relative to the other endpoints. 0 removes the endpoint.")
      .optional(),
    serviceAccount: text("Service account of the workload, without the namespace.").optional(),
    drain: z.boolean()
      .meta({
        description: "Drains the endpoint: it gets no new requests, but active ones continue.",
        default: false,
      }).optional(),
  },
  { neighbours: enclosingService },
);

const endpointSchema = z.union([advised(expandable(ADDRESS_FORMS), addressAdvice), longEndpoint]);

/** An RFC 1123 DNS label. */
const NAMESPACE = /^[a-z0-9](?:[-a-z0-9]{0,61}[a-z0-9])?$/;
/** An RFC 1123 DNS subdomain. */
const NAME = /^[a-z0-9](?:[-a-z0-9]*[a-z0-9])?(?:\.[a-z0-9](?:[-a-z0-9]*[a-z0-9])?)*$/;

/** A Kubernetes resource name. */
function resourceName(description: string): z.ZodString {
  return z.string()
    .max(253, "must be at most 253 characters long")
    .regex(NAME, {
      error: (issue) =>
        "must contain only lower-case letters, digits, - and ., " +
        `and start and end with a letter or digit${suggestion(issue.input)}`,
    })
    .describe(description);
}

/** A Kubernetes namespace name. */
export function namespaceName(description: string): z.ZodString {
  return z.string()
    .regex(NAMESPACE, "must be a DNS label: at most 63 lower-case letters, digits and -")
    .describe(description);
}

const alias = z.string().regex(
  /^[A-Za-z0-9_](?:[-\w.]*\w)?$/,
  "must contain only letters, digits, -, _ and ., and have no port",
).max(253, "must be at most 253 characters long").meta({ examples: ["billing-provider"] });

/** One service, as written. */
export const serviceSchema = mapping(
  {
    name: resourceName("Name of the service. Must be unique in its namespace."),
    namespace: namespaceName("Namespace of the service. Default: defaults.namespace.").optional(),
    hosts: z.array(text("DNS name, optionally with a *. wildcard prefix."))
      .min(1, "must have at least one host; omit it to use the default")
      .describe("Host names of the service. Default: <name>.<namespace>.<domain>.")
      .optional(),
    addresses: z.array(text("An IP address, a CIDR, or auto for a virtual IP."))
      .describe("Virtual addresses of the service.").optional(),
    ports: advised(z.array(portSchema), portsAdvice).min(1, "must have at least one port").describe(
      "Ports of the service.",
    ),
    location: advised(z.enum(LOCATIONS), locationAdvice)
      .describe(
        "Whether the service is part of the mesh. " +
          "Default: MESH_INTERNAL with a `workloadSelector`, and otherwise MESH_EXTERNAL.",
      ).optional(),
    resolution: z.enum(RESOLUTIONS)
      .describe(
        "How endpoints are resolved. Default: STATIC for IP addresses, unix:// or an empty " +
          "list; DNS for names. Without `endpoints`: STATIC with a workloadSelector, " +
          "NONE with a wildcard host, otherwise DNS.",
      ).optional(),
    endpoints: advised(z.array(endpointSchema), endpointsAdvice)
      .describe("Endpoints of the service.").optional(),
    workloadSelector: advised(mapping({ labels: advised(labels, selectorAdvice) }), selectorAdvice)
      .describe("Selects workloads by label, as an alternative to `endpoints`.").optional(),
    exportTo: advised(
      z.array(
        advised(text("A namespace, . for the service's namespace, or * for all."), exportAdvice),
      ),
      exportAdvice,
    )
      .describe("Namespaces in which the service is visible. Default: defaults.exportTo.")
      .optional(),
    subjectAltNames: z.array(text("A subject alternative name."))
      .describe("Subject alternative names to verify in the endpoints' certificates.").optional(),
    labels: labels.optional(),
    annotations: texts("Annotations. Values must be strings, so quote numbers.").optional(),
    aliases: z.array(alias).describe("Additional names for clients that connect directly over xDS.")
      .optional(),
    subsets: advised(subsetsSchema, mappingAdvice("{ blue: { color: blue } }")).optional(),
    split: advised(splitSchema, mappingAdvice("{ v1: 80%, v2: 20% }")).optional(),
    failover: failoverSchema.optional(),
    toCluster: toClusterSchema.optional(),
    movingFrom: z.string().regex(/^\w[\w.:/@-]{0,199}$/, "must be a site's name, such as fra")
      .describe("The site that serves the service now. Waiting for it to let go is then no error.")
      .optional(),
    minHealthy: minHealthySchema.optional(),
    tls: tlsSchema.optional(),
    timeout: timeoutSchema.optional(),
    retries: retriesSchema.optional(),
    trafficPolicy: advised(trafficPolicySchema, mappingAdvice(POLICY_EXAMPLE)).optional(),
    healthCheck: healthCheckSchema.describe(
      "Checks the endpoints and withdraws those that fail. `false` turns off defaults.healthCheck.",
    ).optional(),
    tunnel: z.boolean()
      .describe("`false` sends the real addresses to a sink that has `tunnel`. Default: true.")
      .optional(),
  },
  { neighbours: () => ({ "an endpoint": longEndpoint, "a port": longPort }) },
);

function enclosingService(): Readonly<Record<string, z.ZodObject>> {
  return { "the service": serviceSchema };
}

/** A service that matches the schema, before defaults are applied. */
export type ServiceInput = z.infer<typeof serviceSchema>;
export type PortInput = z.infer<typeof portSchema>;
export type EndpointInput = z.infer<typeof endpointSchema>;

function isPort(number: number): boolean {
  return number >= 1 && number <= 65535;
}

function suggestion(input: unknown): string {
  if (typeof input !== "string") return "";
  const proposal = input.toLowerCase().replace(/[^a-z0-9.]+/g, "-").replace(/\.+/g, ".")
    .replace(/^[-.]+|[-.]+$/g, "").replace(/-*\.-*/g, ".");
  return NAME.test(proposal) ? `; try ${proposal}` : "";
}
