/**
 * Parses the server addresses of a `nacos` source, in the forms that Nacos's own clients accept.
 */
import { formatHostPort } from "../../../base/util/host_port.ts";
import { parseHostPort } from "../../../core/config/settings/address.ts";
import { type Environment, expand } from "../../../core/config/settings/expand.ts";

export interface Server {
  /** A DNS name or an IP address; IPv6 without brackets. */
  readonly host: string;
  /** The HTTP port. */
  readonly port: number;
  readonly grpcPort: number;
  /** The context path, without a trailing slash. */
  readonly path: string;
  /** Absent if the address has neither. */
  readonly scheme: "http" | "https" | undefined;
}

/** The keys that apply to every address of an entry. */
export interface ServerKeys {
  readonly grpcPort: number | undefined;
  readonly contextPath: string | undefined;
}

export interface AddressProblem {
  readonly rule: "config/value" | "config/environment";
  /** Never quotes the address, which may contain a password. */
  readonly message: string;
  readonly hint: string;
}

/** Nacos serves gRPC this far above its HTTP port. */
export const GRPC_OFFSET = 1000;
export const DEFAULT_PORT = 8848;
const DEFAULT_PATH = "/nacos";

const FORM = /^(?:([a-z][a-z0-9+.-]*):\/\/)?([^/?#]*)([^?#]*)(\?[^#]*)?(?:#.*)?$/is;
const HINT = 'write the HTTP address of Nacos, such as nacos.internal:8848 or "[::1]:8848"';

/** Expands the variables in `text`, and parses it as addresses separated by commas. */
export function parseServers(
  text: string,
  keys: ServerKeys,
  environment: Environment,
): readonly Server[] | AddressProblem {
  const expansion = expand(text, environment);
  if (!expansion.ok) {
    return { rule: "config/environment", message: expansion.message, hint: expansion.hint };
  }
  if (expansion.text.includes("@")) {
    return invalid("it must not contain credentials", "set `username` and `passwordFile`");
  }
  const servers: Server[] = [];
  for (const address of expansion.text.split(/[,;]/).map((one) => one.trim()).filter(Boolean)) {
    const server = parseServer(address, keys);
    if ("rule" in server) return server;
    servers.push(server);
  }
  return servers.length > 0 ? servers : invalid("it is empty");
}

/** Returns `host:port` of the HTTP port, by which operators know a server. */
export function nameOf({ host, port }: Server): string {
  return formatHostPort(host, port);
}

function parseServer(address: string, keys: ServerKeys): Server | AddressProblem {
  const [, written = "nacos", authority = "", path = "", query] = FORM.exec(address) ?? [];
  const scheme = written.toLowerCase();
  if (scheme !== "http" && scheme !== "https" && scheme !== "nacos") {
    return invalid("its scheme must be http:// or https://");
  }
  if (query !== undefined) {
    const keys = "`nacosNamespaces`, `groups`, `username` and `passwordFile`";
    return invalid("it must not have parameters", `set ${keys} instead`);
  }
  const parsed = parseHostPort(authority) ?? parseHostPort(`${authority}:${DEFAULT_PORT}`);
  if (parsed === undefined || parsed.port === 0 || /^\d+$|[^\w.:-]/.test(parsed.host)) {
    return invalid("it needs a host, and a port from 1 to 65535");
  }
  if (!URL.canParse(`http://${formatHostPort(parsed.host, parsed.port)}`)) {
    return invalid("its host is neither a name nor an IP address");
  }
  if (!/^[\w./~-]*$/.test(path)) return invalid("its path has invalid characters");
  const { grpcPort = parsed.port + GRPC_OFFSET, contextPath } = keys;
  if (grpcPort > 65535) {
    return invalid(`its gRPC port, ${GRPC_OFFSET} higher, is above 65535`, "set `grpcPort`");
  }
  // The console's URL ends in /index.html.
  const own = withoutSlashes(path.replace(/\/index\.html$/, "")) || DEFAULT_PATH;
  return {
    ...parsed,
    grpcPort,
    path: contextPath === undefined ? own : withoutSlashes(`/${contextPath}`),
    scheme: scheme === "nacos" ? undefined : scheme,
  };
}

/** Removes empty segments, and with them any trailing slash. */
function withoutSlashes(path: string): string {
  return path.split("/").filter(Boolean).map((segment) => `/${segment}`).join("");
}

function invalid(cause: string, hint = HINT): AddressProblem {
  return { rule: "config/value", message: `invalid Nacos address: ${cause}`, hint };
}
