/** Validates the flags of `pinnace probe` and converts them to options. */
import { resolve } from "node:path";
import { type HostPort, parseHostPort } from "../../../core/config/settings/address.ts";
import { reservedHeaderReason } from "../../../core/config/settings/reserved_headers.ts";
import { selectProxy } from "../../../core/config/settings/proxy.ts";
import { parseDuration, parseSize } from "../../../core/config/settings/units.ts";
import type { ClientTlsSettings } from "../../../base/model/settings.ts";
import type { DialTarget } from "../../../core/net/dial/dial_target.ts";
import type { Node } from "../../../base/wire/messages.ts";
import { proxyOf } from "../../../core/net/dial/targets.ts";
import type { ProbeFlags, ProbeFormat } from "./flags.ts";
import { nodeOf } from "./node.ts";
import { type ProbeQuery, readQuery } from "./query.ts";
import { optionName } from "../flags.ts";

/** Validated options of `pinnace probe`. */
export interface ProbeOptions extends ProbeQuery {
  readonly target: DialTarget;
  readonly incremental: boolean;
  /** If set, the first push of each type is NACKed with this message. */
  readonly nack?: string;
  readonly follow: boolean;
  /** Time to wait for all responses, in milliseconds. */
  readonly timeout: number;
  readonly node: Partial<Node>;
  readonly format: ProbeFormat;
  /** Maximum size of a received message, in bytes. */
  readonly maxMessage: number;
}

/** Upper bound of `--timeout`, in milliseconds. */
const MAX_TIMEOUT_MS = 86_400_000;

/** Upper bound of `--max-message`, in bytes. */
const MAX_MESSAGE_BYTES = 1024 ** 3;

/** Returns the validated options, or a usage error message. */
export function readProbeOptions(address: string, flags: ProbeFlags): ProbeOptions | string {
  const empty = Object.entries(flags).find(([, value]) => value === "");
  if (empty !== undefined) return `--${optionName(empty[0])} must not be empty`;
  const hostPort = parseHostPort(address.replace(/^(xds|grpc):\/\//, ""));
  if (hostPort === undefined || hostPort.port === 0) {
    return `invalid address ${JSON.stringify(address)}: expected host:port`;
  }
  const timeout = parseDuration(flags.timeout);
  if (timeout === undefined || timeout <= 0 || timeout > MAX_TIMEOUT_MS) {
    return `invalid --timeout ${flags.timeout}: expected a duration such as 10s, up to 24h`;
  }
  const maxMessage = parseSize(flags.maxMessage);
  if (maxMessage === undefined || maxMessage <= 0 || maxMessage > MAX_MESSAGE_BYTES) {
    return `invalid --max-message ${flags.maxMessage}: expected a size such as 64MiB, up to 1GiB`;
  }
  const query = readQuery(flags);
  if (typeof query === "string") return query;
  if (flags.incremental && query.protocol !== "mcp") {
    return "--incremental requires MCP; for ADS, use --protocol ads-delta";
  }
  const target = readTarget(hostPort, flags);
  if (typeof target === "string") return target;
  const metadata = readMetadata(flags);
  if (typeof metadata === "string") return metadata;
  const { node: id, userAgent, format, incremental = false, follow = false, nack } = flags;
  const { as } = query;
  return {
    ...query,
    target,
    incremental,
    ...(nack === undefined ? {} : { nack: nack === true ? "refused by pinnace probe" : nack }),
    follow,
    timeout,
    node: nodeOf({
      ...(as === undefined ? {} : { as }),
      ...(id === undefined ? {} : { id }),
      ...(userAgent === undefined ? {} : { userAgent }),
      metadata,
    }),
    format,
    maxMessage,
  };
}

function readTarget(hostPort: HostPort, flags: ProbeFlags): DialTarget | string {
  const headers = readHeaders(flags);
  if (typeof headers === "string") return headers;
  const tls = readTls(flags);
  if (typeof tls === "string") return tls;
  const proxy = flags.proxy === undefined ? undefined : selectProxy(flags.proxy, hostPort);
  if (proxy?.ok === false) return `--proxy: ${proxy.message.replaceAll("`", "")}; ${proxy.hint}`;
  return {
    ...hostPort,
    headers,
    ...(tls === undefined ? {} : { tls }),
    ...(flags.tokenFile === undefined ? {} : { tokenFile: resolve(flags.tokenFile) }),
    ...(proxy?.proxy === undefined ? {} : { proxy: proxyOf(proxy.proxy) }),
  };
}

function readHeaders({ header = [] }: ProbeFlags): Record<string, string> | string {
  const headers: Record<string, string> = {};
  for (const one of header) {
    const [, key, value] = /^([^=]+)=(.*)$/s.exec(one) ?? [];
    if (key === undefined) return `invalid --header ${one}: expected key=value`;
    const name = key.toLowerCase();
    if (!/^[0-9a-z_.-]+$/.test(name)) {
      return `--header: invalid name ${key}: use only letters, digits, _ . and -`;
    }
    const reserved = reservedHeaderReason(name);
    if (reserved !== undefined) return `--header: ${name} cannot be set; ${reserved}`;
    // Do not echo the value, which may be a secret.
    if (!/^[\x20-\x7e]*$/.test(value!)) {
      return `--header: the value of ${name} must be printable ASCII`;
    }
    headers[name] = value!;
  }
  return headers;
}

function readMetadata({ metadata = [] }: ProbeFlags): Record<string, string> | string {
  const pairs = metadata.map((one) => /^([^=]+)=(.*)$/s.exec(one));
  const invalidIndex = pairs.indexOf(null);
  if (invalidIndex >= 0) return `invalid --metadata ${metadata[invalidIndex]}: expected key=value`;
  return Object.fromEntries(pairs.map((pair) => [pair![1]!, pair![2]!]));
}

function readTls(flags: ProbeFlags): ClientTlsSettings | string | undefined {
  const { tls = false, ca, cert, key, serverName } = flags;
  const hasTlsFlag = [ca, cert, key, serverName].some((value) => value !== undefined);
  if (!tls && !hasTlsFlag) return undefined;
  if ((cert === undefined) !== (key === undefined)) return "--cert and --key must be used together";
  return {
    files: {
      kind: "files",
      ...(ca === undefined ? {} : { ca: resolve(ca) }),
      ...(cert === undefined ? {} : { cert: resolve(cert) }),
      ...(key === undefined ? {} : { key: resolve(key) }),
    },
    ...(serverName === undefined ? {} : { serverName }),
  };
}
