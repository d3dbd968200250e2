/**
 * Reads the `%COMMAND(argument):length%` substitutions in a header value.
 * https://www.envoyproxy.io/docs/envoy/latest/configuration/advanced/substitution_formatter
 */
import type { Path } from "../../../base/util/value_path.ts";
import type { Reject } from "./values.ts";

/** An escaped percent sign, a substitution, or a stray percent sign. */
const SUBSTITUTION = /%%|%([A-Z0-9_]+)((?:\([^)]*\))?(?::\d+)?)%|%/g;

const HEADER_NAME = ":?[!#$%&'*+.^_`|~0-9A-Za-z-]+";
const LENGTH = String.raw`(?::\d{1,9})?`;

function names(prefixes: string, suffixes: string): string[] {
  return prefixes.split(" ").flatMap((prefix) => suffixes.split(" ").map((end) => prefix + end));
}

const WITHOUT_ARGUMENT = [
  ...names(
    "DOWNSTREAM_LOCAL_ DOWNSTREAM_REMOTE_ DOWNSTREAM_DIRECT_LOCAL_ DOWNSTREAM_DIRECT_REMOTE_ " +
      "UPSTREAM_LOCAL_ UPSTREAM_REMOTE_",
    "ADDRESS ADDRESS_WITHOUT_PORT PORT",
  ),
  ...names(
    "DOWNSTREAM_LOCAL_ DOWNSTREAM_PEER_ UPSTREAM_LOCAL_ UPSTREAM_PEER_",
    "URI_SAN DNS_SAN IP_SAN",
  ),
  ...names("DOWNSTREAM_LOCAL_ DOWNSTREAM_PEER_ UPSTREAM_PEER_", "SUBJECT"),
  ...names("DOWNSTREAM_LOCAL_ DOWNSTREAM_PEER_", "EMAIL_SAN OTHERNAME_SAN"),
  ...names("DOWNSTREAM_PEER_", "FINGERPRINT_1 FINGERPRINT_256 SERIAL"),
  ...names("DOWNSTREAM_PEER_CHAIN_", "FINGERPRINTS_1 FINGERPRINTS_256 SERIALS"),
  ...names("DOWNSTREAM_ UPSTREAM_", "TLS_SESSION_ID TLS_CIPHER TLS_VERSION PEER_ISSUER PEER_CERT"),
  ...names("DOWNSTREAM_ UPSTREAM_", "TRANSPORT_FAILURE_REASON"),
  ...names("DOWNSTREAM_WIRE_ DOWNSTREAM_HEADER_", "BYTES_SENT BYTES_RECEIVED"),
  ...names("UPSTREAM_WIRE_ UPSTREAM_HEADER_", "BYTES_SENT BYTES_RECEIVED"),
  ...names("UPSTREAM_", "HOST HOST_NAME HOST_NAME_WITHOUT_PORT CLUSTER CLUSTER_RAW PROTOCOL"),
  ...names("UPSTREAM_", "CONNECTION_ID REQUEST_ATTEMPT_COUNT CONNECTION_POOL_READY_DURATION"),
  ...names("REQUEST_ RESPONSE_", "DURATION TX_DURATION HEADERS_BYTES"),
  ...names("RESPONSE_", "CODE CODE_DETAILS FLAGS FLAGS_LONG TRAILERS_BYTES"),
  ...names("ROUTE_ VIRTUAL_CLUSTER_ FILTER_CHAIN_ REQUESTED_SERVER_", "NAME"),
  ...names("CONNECTION_ STREAM_ TRACE_ UNIQUE_", "ID"),
  ...names("BYTES_", "SENT RECEIVED RETRANSMITTED"),
  ...names("TLS_JA3_ TLS_JA4_", "FINGERPRINT"),
  ...["DURATION", "ROUNDTRIP_DURATION", "DOWNSTREAM_HANDSHAKE_DURATION", "PROTOCOL", "HOSTNAME"],
  ...["CONNECTION_TERMINATION_DETAILS", "GRPC_STATUS_NUMBER", "LOCAL_REPLY_BODY"],
];

const TIMES = [
  ...names("START_ EMIT_", "TIME TIME_LOCAL"),
  ...names("DOWNSTREAM_PEER_CERT_V_ UPSTREAM_PEER_CERT_V_", "START END"),
];

const HEADERS = ["REQ", "RESP", "TRAILER", "REQUEST_HEADER", "RESPONSE_HEADER", "RESPONSE_TRAILER"];

function withSyntax(commands: readonly string[], syntax: string): [string, RegExp][] {
  const pattern = new RegExp(`^${syntax}$`);
  return commands.map((command) => [command, pattern]);
}

/** What may follow the name of each command. */
export const FORMAT_COMMANDS: ReadonlyMap<string, RegExp> = new Map([
  ...withSyntax(WITHOUT_ARGUMENT, ""),
  // `%n` is a line break.
  ...withSyntax(TIMES, String.raw`(?!.*%[-_0^#]*[1-9]*[EO]?n)(?:\(.*\))?`),
  ...withSyntax(HEADERS, String.raw`\(${HEADER_NAME}(?:\?${HEADER_NAME})?\)${LENGTH}`),
  ...withSyntax(["ENVIRONMENT", "QUERY_PARAM", "CEL"], String.raw`\(.+\)${LENGTH}`),
  ...withSyntax(["PER_REQUEST_STATE"], String.raw`\([^:]+\)`),
  ...withSyntax(names("DYNAMIC_ CLUSTER_ UPSTREAM_", "METADATA"), String.raw`\(.+\)`),
  ...withSyntax(
    ["FILTER_STATE", "UPSTREAM_FILTER_STATE"],
    String.raw`\([^:]+(?::PLAIN|:TYPED|:FIELD:[^:]+)?\)${LENGTH}`,
  ),
  ...withSyntax(["GRPC_STATUS"], String.raw`(?:\((?:CAMEL_STRING|SNAKE_STRING|NUMBER)\))?`),
  ...withSyntax(["PATH"], String.raw`(?:\([WN]Q(?::(?:ORIG|PATH|ORIG_OR_PATH))?\))?${LENGTH}`),
]);

/** Returns the names of the commands in a header value. */
export function formatCommands(value: string): string[] {
  return [...value.matchAll(SUBSTITUTION)].flatMap(([, name]) => name ?? []);
}

/** Reports the first invalid substitution. */
export function checkFormat(path: Path, value: string, reject: Reject): void {
  for (const [whole, name, rest] of value.matchAll(SUBSTITUTION)) {
    if (whole === "%%") continue;
    if (name !== undefined && FORMAT_COMMANDS.get(name)?.test(rest!)) continue;
    const what = name === undefined
      ? "a percent sign that starts no variable"
      : `the variable ${JSON.stringify(whole.slice(0, 80))}`;
    const hint = "use one of Envoy's variables, such as %DOWNSTREAM_REMOTE_ADDRESS% or " +
      "%REQ(name)%, and %% for a percent sign";
    return reject(path, what, hint);
  }
}
