/** The keys and checks that all outbound gRPC connections share. */
import * as z from "zod";
import { isLoopback } from "../../../base/util/loopback.ts";
import { INSTANCE_HEADER } from "../../../base/model/stream_headers.ts";
import type { Path } from "../../../base/util/value_path.ts";
import { type Problem, problem, warning } from "../problem.ts";
import { checkPath, isOffLoopback } from "./checks.ts";
import { type Environment, expand, withoutSecret } from "./expand.ts";
import { expandAddress } from "./expand_address.ts";
import { expandable, path } from "./fields.ts";
import { checkLiteralHeader, checkLiteralPassword, looksSecret } from "./literal_secrets.ts";
import { reservedHeaderReason } from "./reserved_headers.ts";
import { expandProxy, type SelectedProxy } from "./proxy.ts";
import { checkClientTls, clientTls } from "./tls.ts";
import { advised, withVariables } from "./traits.ts";

/** The keys that configure a connection, apart from its address. */
export const dialKeys = {
  tls: clientTls("TLS settings: a folder, true, or individual files. Default: plaintext.")
    .optional(),
  tokenFile: path("File with a bearer token to send. It is read on each connection attempt.")
    .optional(),
  proxy: advised(
    expandable(
      "HTTP CONNECT proxy: http://[user:password@]host:port, or env to use HTTPS_PROXY and NO_PROXY.",
    ),
    (value) => value === null ? undefined : "use http://host:port or env, or remove `proxy`",
  ).optional(),
  headers: z.record(
    z.string().regex(/^[0-9a-z_.-]+$/, "must contain only lower-case letters, digits, _, . and -"),
    withVariables(z.string()).describe("Header value. ${NAME} expands to an environment variable."),
  ).describe("gRPC metadata to send with each stream, such as a token.").optional().transform((
    headers,
  ) => headers ?? {}),
};

type DialInput = z.input<z.ZodObject<typeof dialKeys>>;

interface DialTarget {
  /** Names the server in messages. */
  readonly name: string;
  readonly address: string;
  /** Whether the file allows plaintext. Absent if it has no way to say so, and gets a warning. */
  readonly allowsPlaintext?: boolean;
}

/** Validates the {@link dialKeys} of the entry at `path`. */
export function checkDial(
  input: DialInput,
  server: DialTarget,
  path: Path,
  environment: Environment,
): Problem[] {
  const { tls, tokenFile, proxy, headers = {} } = input;
  return [
    ...checkClientTls(tls, [...path, "tls"], environment),
    ...checkPath(tokenFile, [...path, "tokenFile"], environment),
    ...(proxy === undefined
      ? []
      : checkProxy(proxy, server.address, [...path, "proxy"], environment)),
    ...checkHeaders(headers, [...path, "headers"], environment),
    ...checkToken(input, server, path, environment),
    ...checkPlaintextSecrets(input, server, path, environment),
  ];
}

/** Messages never quote the proxy URL, which may contain a password. */
function checkProxy(
  proxy: string,
  address: string,
  path: Path,
  environment: Environment,
): Problem[] {
  const expanded = proxyFor(proxy, address, environment);
  if (expanded.ok) return checkLiteralPassword(proxy, path);
  const rule = expanded.unset === undefined && proxy.toLowerCase() !== "env"
    ? "config/value"
    : "config/environment";
  return [problem(rule, path, expanded.message, expanded.hint)];
}

const RESERVED_PREFIX_HINT = "the prefix x-pinnace- is reserved for Pinnace";

function checkHeaders(
  headers: Readonly<Record<string, string>>,
  path: Path,
  environment: Environment,
): Problem[] {
  return Object.entries(headers).flatMap(([name, value]) => {
    const at = [...path, name];
    const message = `header ${name} cannot be set`;
    const reserved = reservedHeaderReason(name);
    if (reserved !== undefined) return [problem("config/value", at, message, reserved)];
    if (name === INSTANCE_HEADER) {
      return [problem("config/value", at, message, "set `instance` instead")];
    }
    if (name.startsWith("x-pinnace-")) {
      return [problem("config/value", at, message, RESERVED_PREFIX_HINT)];
    }
    return checkHeaderValue(name, value, at, environment);
  });
}

/** Validates a header's value after expanding its variables, and rejects a literal secret. */
export function checkHeaderValue(
  name: string,
  value: string,
  at: Path,
  environment: Environment,
): Problem[] {
  const expansion = expand(value, environment);
  if (!expansion.ok) {
    const redacted = withoutSecret(expansion, `header ${name}`);
    return [problem("config/environment", at, redacted.message, redacted.hint)];
  }
  if (/^[\x20-\x7e]*$/.test(expansion.text)) return checkLiteralHeader(name, value, at);
  // The message omits the value, which may be a secret.
  return [problem("config/value", at, `header ${name} must be printable ASCII`)];
}

/** Rejects a token that is configured twice, or that would be sent in plaintext. */
function checkToken(
  input: DialInput,
  { name, address, allowsPlaintext }: DialTarget,
  path: Path,
  environment: Environment,
): Problem[] {
  const { tokenFile, proxy, headers = {} } = input;
  const header = Object.hasOwn(headers, "authorization")
    ? [...path, "headers", "authorization"]
    : undefined;
  const at = tokenFile === undefined ? header : [...path, "tokenFile"];
  if (at === undefined) return [];
  const problems: Problem[] = [];
  if (tokenFile !== undefined && header !== undefined) {
    const message = "`tokenFile` sets the authorization header, which is also in `headers`";
    problems.push(problem("config/duplicate", header, message, "remove one of them"));
  }
  if (allowsPlaintext || !leavesInPlaintext(input, address, environment)) return problems;
  if (allowsPlaintext === undefined) {
    return [...problems, plaintextSecretWarning(`token for ${name}`, proxy, at)];
  }
  const message = `the token for ${name} would be sent in plaintext`;
  const hint =
    `set \`tls: true\`, or write the address as http://${address} if plaintext is intended`;
  return [...problems, problem("config/security", at, message, hint)];
}

/** Warns of other secret headers sent in plaintext. A CONNECT proxy's password always is. */
function checkPlaintextSecrets(
  input: DialInput,
  { name, address }: DialTarget,
  path: Path,
  environment: Environment,
): Problem[] {
  if (!leavesInPlaintext(input, address, environment)) return [];
  return Object.keys(input.headers ?? {})
    .filter((header) => header !== "authorization" && looksSecret(header))
    .map((header) => {
      const what = `header ${header} for ${name}, which looks like a secret,`;
      return plaintextSecretWarning(what, input.proxy, [...path, "headers", header]);
    });
}

function plaintextSecretWarning(what: string, proxy: string | undefined, path: Path): Problem {
  const viaProxy = proxy === undefined ? "" : ", including through the proxy,";
  const message = `${what} is sent in plaintext${viaProxy} and can be intercepted`;
  return warning("config/security", path, message, "set `tls`");
}

function leavesInPlaintext(
  { tls, proxy }: DialInput,
  address: string,
  environment: Environment,
): boolean {
  if (tls !== undefined) return false;
  if (isOffLoopback(address, environment)) return true;
  if (proxy === undefined) return false;
  const expanded = proxyFor(proxy, address, environment);
  return expanded.ok && expanded.proxy !== undefined && !isLoopback(expanded.proxy.host);
}

function proxyFor(proxy: string, address: string, environment: Environment): SelectedProxy {
  const target = expandAddress(address, environment);
  // An invalid address has its own error; the proxy is still checked.
  return expandProxy(proxy, target.ok ? target : { host: address, port: 0 }, environment);
}
