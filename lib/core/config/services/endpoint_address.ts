/**
 * Reads the address of an endpoint as written: expands variables and splits off a port. Stored and
 * remote services do not pass through here, so these checks never remove one of them.
 */
import ipaddr from "ipaddr.js";
import { formatHostPort } from "../../../base/util/host_port.ts";
import { endsInNumber, explainAddress } from "../../../base/model/address_syntax.ts";
import { describe } from "../../../base/model/describe.ts";
import type { Endpoint, ServicePort } from "../../../base/model/service.ts";
import type { Path } from "../../../base/util/value_path.ts";
import { type Problem, problem } from "../problem.ts";
import { type Environment, expand, withTrimmedValues } from "../settings/expand.ts";

export interface AddressContext {
  /** The path of the address in the service. */
  readonly path: Path;
  /** The service's ports. */
  readonly ports: readonly ServicePort[];
  readonly environment: Environment;
}

/** Istio refuses these addresses too, so they share the id of its rule. */
const INVALID = "istio/endpoint-address";
const AMBIGUOUS_PORT = "pinnace/ambiguous-port";

const URL_START = /^([a-z][-+.\w]*):\/\//i;
const HOST_PORT = /^(?:\[([^\]]*:[^\]]*)\]|([^:[\]]*))(?::([^:]*))?$/;

/** Returns the endpoint with a plain address and its port in `ports`, or an error. */
export function readAddress(endpoint: Endpoint, context: AddressContext): Endpoint | Problem {
  const written = endpoint.address;
  // Most addresses need nothing but the final check.
  if (!/[:$@]/.test(written)) return refuseNumericName(written, context.path) ?? endpoint;
  const address = expandAddress(written, context);
  if (typeof address !== "string") return address;
  const read = splitAddress({ ...endpoint, address: withBrackets(address, written) }, context);
  if (!("rule" in read)) return read;
  const origin = address === written ? "" : ` (from ${describe(written)})`;
  return { ...read, message: read.message + origin, quotes: { value: written } };
}

function expandAddress(written: string, { path, environment }: AddressContext): string | Problem {
  // A socket path may contain a plain `$`.
  const hasVariable = written.includes(written.startsWith("unix://") ? "${" : "$");
  if (!hasVariable) return written;
  const trimmed = withTrimmedValues(environment);
  const expanded = expand(written, (name) => trimmed(name) || undefined);
  if (expanded.ok && expanded.text !== "") return expanded.text;
  const rule = "config/environment";
  if (expanded.ok) {
    const message = `${describe(written)} expands to an empty address`;
    return problem(rule, path, message, "set the variable, or give it a default address");
  }
  const { unset, message, hint } = expanded;
  const isEmpty = unset !== undefined && trimmed(unset) === "";
  return problem(rule, path, isEmpty ? `environment variable ${unset} is empty` : message, hint);
}

/** Keeps the port of `${HOST}:80` from becoming the last group of an IPv6 address in HOST. */
function withBrackets(address: string, written: string): string {
  if (!/^\$\{[^}]*\}:(?:\d+|\$\{[^}]*\})$/.test(written)) return address;
  const colon = address.lastIndexOf(":");
  const host = address.slice(0, colon);
  return ipaddr.IPv6.isValid(host) ? `[${host}]${address.slice(colon)}` : address;
}

function splitAddress(endpoint: Endpoint, context: AddressContext): Endpoint | Problem {
  const { address } = endpoint;
  const { path } = context;
  if (address.startsWith("unix://")) return endpoint;
  if (URL_START.test(address) || address.includes("@")) return refuseUrl(address, context);
  const match = HOST_PORT.exec(address);
  if (match === null) return refuseColons(address, path) ?? endpoint;
  const [, bracketed, plain, port] = match;
  const host = bracketed ?? plain!;
  // Conversion explains a list or a socket path.
  if (host === "unix" && port?.startsWith("/") === true) return endpoint;
  if (/[,;\s]/.test(address)) return endpoint;
  const invalid = refuseNumericName(host, path);
  if (invalid !== undefined) return invalid;
  if (port === undefined) return { ...endpoint, address: host };
  if (host === "") {
    const hint = "write the host before the port, as in `10.0.0.1:8080`";
    return problem(INVALID, path, `${describe(address)} has no host`, hint);
  }
  if (!/^[1-9]\d{0,4}$/.test(port) || Number(port) > 65535) return refusePort(host, port, path);
  return withPort({ ...endpoint, address: host }, Number(port), context);
}

/** Moves the port of `host:port` to the endpoint's `ports`. */
function withPort(endpoint: Endpoint, port: number, context: AddressContext): Endpoint | Problem {
  const { path, ports } = context;
  const written = formatHostPort(endpoint.address, port);
  if (ports.length > 1) {
    const message = `the service has ${ports.length} ports, so it is ambiguous which one ` +
      `${describe(written)} serves`;
    const hint = `name the ports of this endpoint: \`${longForm(endpoint, port, ports)}\``;
    return problem(AMBIGUOUS_PORT, path, message, hint);
  }
  const { name } = ports[0]!;
  const other = Object.hasOwn(endpoint.ports, name) ? endpoint.ports[name] : port;
  if (other === port) return { ...endpoint, ports: { ...endpoint.ports, [name]: port } };
  const message = `${describe(written)} has port ${port}, but \`ports\` sets ${name} to ${other}`;
  return problem(AMBIGUOUS_PORT, path, message, "remove the endpoint's `ports`, or this port");
}

/** The number of service ports that a hint lists. */
const MAX_LISTED_PORTS = 10;

/** Formats an endpoint that serves the likeliest service port on `port`. */
export function longForm(
  { address, ports: written }: Pick<Endpoint, "address" | "ports">,
  port: number,
  ports: readonly ServicePort[],
): string {
  const targetOf = ({ name, targetPort, number }: ServicePort): number =>
    Object.hasOwn(written, name) ? written[name]! : targetPort ?? number;
  const chosen = ports.find((one) => targetOf(one) === port) ??
    ports.find(({ name }) => !Object.hasOwn(written, name)) ?? ports[0]!;
  const entries = (ports.length > MAX_LISTED_PORTS ? [chosen] : ports)
    .map((one) => `${one.name}: ${one === chosen ? port : targetOf(one)}`);
  return `{ address: ${asYaml(address)}, ports: { ${entries.join(", ")} } }`;
}

/** Quotes an address if YAML could misread it. */
export function asYaml(address: string): string {
  return /^\w[-.\w]*(?::\d+)?$/.test(address) ? address : JSON.stringify(address);
}

/** Default ports, so that the suggested address reaches what the URL does. */
const SCHEME_PORTS: ReadonlyMap<string, number> = new Map([
  ["http", 80],
  ["ws", 80],
  ["https", 443],
  ["wss", 443],
]);

/** Shows only the scheme, host and port, because the rest of a URL may be a secret. */
function refuseUrl(address: string, { path, ports }: AddressContext): Problem {
  const scheme = URL_START.exec(address)?.[1];
  const message = scheme === undefined
    ? "the endpoint has a user name, but must be a host with an optional port"
    : `the endpoint is a URL with the scheme ${scheme}, but must be a host with an optional port`;
  const rest = address.replace(URL_START, "");
  // A password may contain a slash, and a path or query may contain an @.
  const hasUser = !/^[^:@/]+(?::\d+)?[/?#]/.test(rest);
  const authority = /^\/*([^/?#]*)/.exec(rest.slice(hasUser ? rest.lastIndexOf("@") + 1 : 0))![1]!;
  const [, bracketed, plain, digits] = HOST_PORT.exec(authority) ?? [];
  const host = bracketed ?? plain ?? "";
  const port = /^\d{1,5}$/.test(digits ?? "")
    ? Number(digits)
    : SCHEME_PORTS.get(scheme?.toLowerCase() ?? "");
  const form = host === ""
    ? "api.example.com"
    : port === undefined
    ? asYaml(host)
    : ports.length === 1
    ? asYaml(formatHostPort(host, port))
    : longForm({ address: host, ports: {} }, port, ports);
  const protocol = scheme === undefined ? "" : "; the protocol belongs in the service's `ports`";
  return problem(INVALID, path, message, `write \`${form}\`${protocol}`);
}

function refusePort(host: string, port: string, path: Path): Problem {
  const number = Number(/^\d{1,5}(?=\/|$)/.exec(port)?.[0]);
  const hint = number >= 1 && number <= 65535
    ? `write \`${asYaml(formatHostPort(host, number))}\`` +
      (port.includes("/") ? "; an endpoint has no path or protocol" : "")
    : `use a number from 1 to 65535, or write \`${asYaml(host)}\` to use the service's port`;
  return problem(INVALID, path, `endpoint has the invalid port ${describe(port)}`, hint);
}

/** Refuses misplaced or missing brackets. A bare IPv6 address is never split at its last colon. */
function refuseColons(address: string, path: Path): Problem | undefined {
  if (ipaddr.IPv6.isValid(address)) return undefined;
  const [, host = "", port] = /^(.*):(\d{1,5})$/.exec(address) ?? [];
  const bare = host.replace(/^\[(.*)\]$/, "$1");
  if (port === undefined || (bare === host && !ipaddr.IPv6.isValid(host))) return undefined;
  const message = bare === host
    ? `${describe(address)} needs brackets between the IPv6 address and its port`
    : `${describe(address)} has brackets, which only an IPv6 address takes`;
  return problem(INVALID, path, message, `write \`${asYaml(formatHostPort(bare, Number(port)))}\``);
}

/**
 * Refuses a name such as `10.0.0.1.`, which Istio accepts although it can never resolve. Conversion
 * refuses the other names that end in a number.
 */
function refuseNumericName(host: string, path: Path): Problem | undefined {
  const isAcceptedByIstio = host.endsWith(".") || /\d{19}$/.test(host);
  if (!isAcceptedByIstio || !endsInNumber(host)) return undefined;
  const { cause, hint } = explainAddress(host);
  const message = `${describe(host)} is neither an IP address nor a domain name: ${cause}`;
  return problem("pinnace/numeric-name", path, message, hint);
}
