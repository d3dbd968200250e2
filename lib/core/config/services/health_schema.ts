/** The schema of `healthCheck`, on a service and in `defaults`. */
import * as z from "zod";
import { isMapping } from "../../../base/util/is_mapping.ts";
import { shorten } from "../../../base/model/describe.ts";
import { duration, mapping, portNumber, text } from "../settings/fields.ts";
import { clientTls } from "../settings/tls.ts";
import { advised } from "../settings/traits.ts";
import { requestKeys } from "./health_request.ts";

/** An absolute path and optional query, in the characters that a request line allows. */
const PATH = /^\/[!"$-~]*$/;

/** The address in the `tcp` and `grpc` keys of a Consul check. */
const HOST_PORT = /^[^/]*:\d+(?:\/|$)/;

const PORT_HINT = "the endpoints are the addresses to check; select their port with `port`";

function tcpAdvice(value: unknown): string {
  if (typeof value === "number") return `write \`tcp: true, port: ${value}\``;
  if (value === false) return "to turn checks off, write `healthCheck: false`";
  return HOST_PORT.test(String(value)) ? `write \`tcp: true\`; ${PORT_HINT}` : "write `tcp: true`";
}

function httpAdvice(value: unknown): string {
  const written = isMapping(value) ? value["path"] : value;
  if (typeof written !== "string" || written === "") {
    return "write the path, as in `http: /healthz`";
  }
  const url = /^https?:/i.test(written) ? URL.parse(written) : null;
  if (url !== null) return `write \`http: ${shorten(url.pathname)}\`; ${PORT_HINT}`;
  const path = written.replace(/^(?:GET +)?\/?/, "/");
  if (PATH.test(path)) return `write \`http: ${shorten(path)}\``;
  return "percent-encode spaces, # and characters outside ASCII, as in `/my%20app`";
}

function grpcAdvice(value: unknown): string {
  const forms = "write `grpc: true` for the whole server, or a name as in `grpc: shop.Orders`";
  return typeof value === "number" || HOST_PORT.test(String(value))
    ? `${forms}; ${PORT_HINT}`
    : forms;
}

function checkAdvice(value: unknown): string {
  if (Array.isArray(value)) return "a service has one check; write it without a list";
  if (typeof value === "string" && value.startsWith("/")) {
    return `write \`healthCheck: { http: ${shorten(value)} }\``;
  }
  return "write `{ tcp: true }`, `{ http: /healthz }` or `{ grpc: true }`, or `false` for no check";
}

function count(description: string, fallback: number): z.ZodType<number, number> {
  const range = "must be a number of checks from 1 to 100";
  const advice = (value: unknown) =>
    /^[\d.]+[a-z]+$/.test(String(value)) ? "it counts checks, not time; write `3`" : undefined;
  return advised(z.int(), advice).min(1, range).max(100, range)
    .meta({ description, default: fallback });
}

/** Returns the same hint for each of the space-separated keys. */
function hints(keys: string, hint: string): Readonly<Record<string, string>> {
  return Object.fromEntries(keys.split(" ").map((key) => [key, hint]));
}

/** The keys of Kubernetes probes, Envoy, Consul and Docker. */
const FOREIGN_KEYS: Readonly<Record<string, string>> = {
  ...hints(
    "httpGet httpHealthCheck http_health_check path url uri",
    "write the path under `http`, as in `http: /healthz`",
  ),
  ...hints("tcpSocket tcpHealthCheck tcp_health_check", "write `tcp: true`"),
  ...hints(
    "grpcHealthCheck grpc_health_check service serviceName service_name",
    "write `grpc: true` for the whole server, or a name as in `grpc: shop.Orders`",
  ),
  ...hints("type kind protocol", "write one of `tcp: true`, `http: /healthz` and `grpc: true`"),
  ...hints("https", "write `http: /healthz` with `tls: true`"),
  ...hints("scheme ssl grpc_use_tls tcp_use_tls", "for TLS, write `tls: true`"),
  ...hints("tls_server_name serverName sni", "write `tls: { serverName: NAME }`"),
  ...hints(
    "tls_skip_verify insecure insecureSkipVerify",
    "certificates are always verified; name their CA with `tls: { ca: FILE }`",
  ),
  ...hints("periodSeconds period intervalSeconds", "write `interval` with a unit, as in `10s`"),
  ...hints("timeoutSeconds", "write `timeout` with a unit, as in `2s`"),
  ...hints(
    "failureThreshold unhealthyThreshold unhealthy_threshold failures_before_critical retries fall",
    "rename it to `unhealthyAfter`",
  ),
  ...hints(
    "successThreshold healthyThreshold healthy_threshold success_before_passing rise",
    "rename it to `healthyAfter`",
  ),
  ...hints(
    "initialDelaySeconds start_period",
    "remove it; to allow more time for a start, raise `unhealthyAfter`",
  ),
  ...hints("initial_jitter interval_jitter jitter", "remove it; checks always have jitter"),
  ...hints("exec command args script test ttl", "only `tcp`, `http` and `grpc` checks exist"),
  ...hints(
    "header httpHeaders request_headers_to_add",
    "write `headers: { NAME: VALUE }`",
  ),
  ...hints("authority hostname", "rename it to `host`"),
  ...hints("method", "remove it; an HTTP check is a GET"),
  ...hints(
    "expected_statuses expectedStatuses expect matcher",
    "write `status`, as in `status: [200-399]`",
  ),
  ...hints("enabled disable disabled", "remove it; `healthCheck: false` turns checks off"),
  ...hints("minHealthy", "`minHealthy` belongs to the service"),
};

/** The `tls` key. The mapping keeps its input, which `checkClientTls` needs. */
export const healthTls = clientTls(
  "TLS for the check. Default: on for an HTTP or gRPC check of an HTTPS or TLS port.",
);

const checkMapping = mapping(
  {
    tcp: advised(z.literal(true), tcpAdvice).describe("Passes if a connection opens.").optional(),
    http: advised(z.string(), httpAdvice)
      .regex(PATH, "must be a path that starts with /, in ASCII without spaces or #")
      .max(2000, "must be at most 2000 characters long")
      .meta({
        description: "Path to GET. The response must match `status`.",
        examples: ["/healthz"],
      })
      .optional(),
    grpc: z.union([
      advised(z.literal(true), grpcAdvice),
      z.string().regex(/^[!-~]{0,253}$/, "must be a service name in ASCII without spaces")
        .refine((name) => !HOST_PORT.test(name), "must be a service name, not an address"),
    ]).describe("Service name for grpc.health.v1, or true for the whole server. SERVING passes.")
      .optional(),
    ...requestKeys,
    port: z.union([portNumber("Port number."), text("Name of a port of the service.")])
      .describe(
        "A port of the service by name or number, or another port number on the endpoints. " +
          "Default: the first port with a suitable protocol.",
      ).optional(),
    tls: z.union([...healthTls.in.options, z.literal(false).describe("Uses plaintext.")])
      .describe(healthTls.in.description!).optional(),
    primary: z.union([z.boolean(), z.literal("any")]).describe(
      "Serves one endpoint whose check passes, and ends the connections to the previous one. With " +
        "true, only a database's primary may pass; with any, every healthy member. Not allowed in `defaults`.",
    ).optional(),
    interval: duration("Time between checks. Default: 10s, or 1s with `primary`.", "100ms", "1h")
      .optional(),
    timeout: duration("Time limit of a check. Default: 2s, or `interval` if less.", "10ms", "1m")
      .optional(),
    unhealthyAfter: count("Consecutive failures that withdraw an endpoint.", 3).optional(),
    healthyAfter: count("Consecutive passes that bring it back.", 2).optional(),
  },
  { elsewhere: FOREIGN_KEYS },
);

/** A `healthCheck` mapping that matches the schema, with durations in milliseconds. */
export type HealthCheckInput = z.infer<typeof checkMapping>;

/** `healthCheck`: a mapping, or `false` for none. */
export const healthCheckSchema = z.union([checkMapping, advised(z.literal(false), checkAdvice)]);
