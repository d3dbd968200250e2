/** Combines a service's `healthCheck` with the default one, and validates the result. */
import { duration } from "../../../base/util/display.ts";
import { listFirst } from "../../../base/util/text.ts";
import { shorten } from "../../../base/model/describe.ts";
import { type HealthCheck, isCheckable, type ProbeKind } from "../../../base/model/health_check.ts";
import { isOpaque } from "../../../base/model/opaque_protocol.ts";
import {
  isServerName,
  needsCredentials,
  serverNames,
  tlsFilesOf,
} from "../../../base/model/origination.ts";
import type { Service, ServicePort } from "../../../base/model/service.ts";
import type { HealthCheckSettings } from "../../../base/model/settings.ts";
import type { Path } from "../../../base/util/value_path.ts";
import { originatedOn, originatedPortsOf } from "../../../base/wire/traffic_policy.ts";
import { type Problem, problem, warning } from "../problem.ts";
import { type Environment, hasReference } from "../settings/expand.ts";
import { toModel } from "../settings/fields.ts";
import { looksSecret } from "../settings/literal_secrets.ts";
import { checkClientTls } from "../settings/tls.ts";
import { checkRequestHeaders, toStatusRange } from "./health_request.ts";
import {
  checkGrpcName,
  checkPrimaryPort,
  checkUnusedKeys,
  DATABASE_PROTOCOLS,
  reachesMysql,
} from "./health_mistakes.ts";
import { checkDistinctChecks, checkNoDefaultPrimary } from "./normalise_primary.ts";
import { sorted } from "./normalise_traffic.ts";
import { type HealthCheckInput, healthCheckSchema, healthTls } from "./health_schema.ts";

const KINDS = ["tcp", "http", "grpc"] as const;
type Kind = (typeof KINDS)[number];

/** Milliseconds. */
const [DEFAULT_INTERVAL, DEFAULT_TIMEOUT] = [10_000, 2000];

const TIMING_KEYS: readonly string[] = ["interval", "timeout", "unhealthyAfter", "healthyAfter"];

/** Public DNS has no name with a single label, or in one of these domains. */
const PRIVATE_NAME = /^[^.]+$|\.(?:internal|local|localhost|lan|corp|home|home\.arpa|consul)$/i;

const RULE = "pinnace/health-check";
const AT: Path = ["healthCheck"];

/** The protocols of the ports that a check prefers. Any other kind of TCP port may serve too. */
const SUITABLE: Readonly<Record<Kind, readonly string[]>> = {
  tcp: [],
  http: ["HTTP", "HTTPS", "HTTP2", "GRPC-WEB"],
  grpc: ["GRPC", "HTTP2"],
};

/** Converts a valid `healthCheck` mapping. */
export function toHealthSettings({ tls, ...input }: HealthCheckInput): HealthCheckSettings {
  const converted = tls === undefined || tls === false ? tls : healthTls.parse(tls);
  return toModel<HealthCheckSettings>()({
    ...input,
    tls: converted,
    primary: input.primary === "any" || input.primary,
    status: input.status?.map(toStatusRange),
    headers: input.headers && sorted(input.headers),
  });
}

/** Validates `defaults.healthCheck` as written. It must match the schema. */
export function checkDefaultHealth(written: unknown, environment: Environment): Problem[] {
  if (!written) return [];
  const input = healthCheckSchema.parse(written) || {};
  const path = ["defaults", ...AT];
  return [...checkHealthKeys(input, path, environment), ...checkNoDefaultPrimary(input, path)];
}

/** Validates the keys of one mapping against each other. `inherited` holds its defaults. */
function checkHealthKeys(
  input: HealthCheckInput,
  path: Path,
  environment: Environment,
  inherited: HealthCheckSettings = {},
  hasProxyTls = false,
): Problem[] {
  const problems = checkClientTls(input.tls || undefined, [...path, "tls"], environment);
  problems.push(
    ...checkRequestHeaders(input.headers ?? {}, [...path, "headers"], environment),
    ...checkGrpcName(input, path),
    ...checkUnusedKeys(input, combine(toHealthSettings(input), inherited), path, hasProxyTls),
  );
  const [first, second] = KINDS.filter((kind) => input[kind] !== undefined);
  if (second !== undefined) {
    const message = `\`${second}\` cannot be combined with \`${first}\``;
    const hint = "keep one of them; `http` and `grpc` also test the connection";
    problems.push(problem("config/value", [...path, second], message, hint));
  }
  const { timeout = 0, interval = inherited.interval ?? DEFAULT_INTERVAL } = input;
  if (timeout > interval) {
    const message = `\`timeout\` (${duration(timeout)}) is longer than \`interval\` ` +
      `(${duration(interval)})`;
    const hint = "shorten `timeout`, or set a longer `interval`";
    problems.push(problem("config/value", [...path, "timeout"], message, hint));
  }
  return problems;
}

export interface NormalisedHealth {
  /** Absent if the service is not checked. */
  readonly healthCheck?: HealthCheck;
  readonly problems: readonly Problem[];
}

const UNCHECKED: NormalisedHealth = { problems: [] };

/** Returns the check of `service`, whose `healthCheck` key is `input`. */
export function normaliseHealth(
  input: HealthCheckInput | false | undefined,
  defaults: HealthCheckSettings | undefined,
  service: Service,
  environment: Environment,
): NormalisedHealth {
  if (input === false || (input ?? defaults) === undefined) return UNCHECKED;
  const problems = input === undefined
    ? []
    : checkHealthKeys(input, AT, environment, defaults, originatedPortsOf(service).length > 0);
  if (problems.some(({ severity }) => severity === "error")) return { problems };
  const own = toHealthSettings(input ?? {});
  const settings = combine(own, defaults ?? {});
  const kind = kindOf(settings);
  if (kind === undefined) {
    if (input === undefined) return UNCHECKED;
    const hint = "add `tcp: true`, `http: /healthz` or `grpc: true`, here or in `defaults`";
    return { problems: [problem("config/missing", AT, "`healthCheck` names no check", hint)] };
  }
  const obstacle = obstacleOf(service);
  if (obstacle !== undefined) {
    // A default is not meant for every service.
    return input === undefined
      ? UNCHECKED
      : { problems: [notChecked(input, obstacle, "list `endpoints` to check")] };
  }
  const isInherited = kindOf(own) === undefined;
  if (isInherited && kind !== "tcp" && settings.port === undefined && hasOnlyTcp(service)) {
    return { problems: [notInherited(input, kind, "the service has only TCP ports")] };
  }
  const port = selectPort(service.ports, kind, settings.port);
  if (typeof port === "string") {
    if (input?.port === undefined) {
      return { problems: [notChecked(input, port, "set another `port` in its `healthCheck`")] };
    }
    const names = listFirst(service.ports.filter(isTcp).map(({ name }) => name), 10);
    return { problems: [problem("config/value", [...AT, "port"], port, `use one of: ${names}`)] };
  }
  const healthCheck: HealthCheck = {
    ...toCheck(settings, port, service),
    ...(input?.primary === "any" && { anyMember: true }),
  };
  if (kind !== "tcp" && reachesMysql(healthCheck, service)) {
    const reason = "it would go to MySQL's own port";
    return { problems: [input === undefined ? notInherited(input, kind, reason) : locksOut(kind)] };
  }
  const leaks = own.headers === undefined ? checkInheritedSecrets(input, healthCheck, service) : [];
  if (leaks.length > 0) return { problems: leaks };
  problems.push(
    ...checkPort(input, kind, port),
    ...(input?.primary ? checkPrimaryPort(healthCheck, service, AT) : []),
    ...(input?.primary ? checkDistinctChecks(healthCheck, service) : []),
    ...checkSkipped(input, service),
    ...checkServerName(healthCheck, port, service),
  );
  return { healthCheck, problems };
}

function kindOf(settings: HealthCheckSettings): Kind | undefined {
  return KINDS.find((kind) => settings[kind] !== undefined);
}

/** A check of the service's host, or of an endpoint with a public name, may go to a provider. */
function checkInheritedSecrets(
  input: HealthCheckInput | undefined,
  { headers = {} }: HealthCheck,
  { endpoints, hosts, workloadSelector }: Service,
): Problem[] {
  const secrets = Object.entries(headers)
    .filter(([name, value]) => looksSecret(name) || hasReference(value)).map(([name]) => name);
  const isPublic = (name: string): boolean => isServerName(name) && !PRIVATE_NAME.test(name);
  const stranger = endpoints.length === 0
    ? hosts[0]
    : endpoints.map(({ address }) => address.replace(/\.$/, "")).find(isPublic);
  if (secrets.length === 0 || stranger === undefined || workloadSelector !== undefined) return [];
  const message = `the check would send the secret header ${listFirst(secrets, 3)} of ` +
    `\`defaults.healthCheck\` to ${stranger}, which may not be yours`;
  const hint = "to send it, repeat `headers` in the service's `healthCheck`; " +
    "to send none, write `healthCheck: { headers: {} }` on the service";
  return [problem("config/security", input === undefined ? ["name"] : AT, message, hint)];
}

/** A check of another kind inherits only the timing: the default's other keys may not suit it. */
function combine(own: HealthCheckSettings, defaults: HealthCheckSettings): HealthCheckSettings {
  const [kind, defaultKind] = [kindOf(own), kindOf(defaults)];
  if ((kind ?? defaultKind) === (defaultKind ?? kind)) return { ...defaults, ...own };
  const timing = Object.entries(defaults).filter(([key]) => TIMING_KEYS.includes(key));
  return { ...Object.fromEntries(timing), ...own };
}

/** Returns why a service has nothing to check. */
function obstacleOf(service: Service): string | undefined {
  const { endpoints, resolution, hosts, ports } = service;
  if (!ports.some(isTcp)) return "the service has only UDP ports";
  if (service.workloadSelector !== undefined) return undefined;
  if (endpoints.length > 0) {
    return endpoints.some(isCheckable)
      ? undefined
      : "Unix sockets and endpoints without an address cannot be checked";
  }
  const isResolved = resolution === "DNS" || resolution === "DNS_ROUND_ROBIN";
  return isResolved && hosts.some((host) => !host.startsWith("*"))
    ? undefined
    : "the service has no endpoints";
}

function notChecked(input: HealthCheckInput | undefined, reason: string, remedy: string): Problem {
  return warning(
    RULE,
    input === undefined ? ["name"] : AT,
    `\`${input === undefined ? "defaults." : ""}healthCheck\` has no effect here: ${reason}`,
    `write \`healthCheck: false\` on the service, or ${remedy}`,
  );
}

/** A service without the key goes unchecked. One that has it wants a check, and must say which. */
function notInherited(input: HealthCheckInput | undefined, kind: Kind, reason: string): Problem {
  const message = `the \`${kind}\` check in \`defaults\` does not apply here, because ${reason}`;
  const hint = "write `tcp: true` in the service's `healthCheck`, " +
    "or the `port` that answers the check";
  if (input !== undefined) return problem(RULE, AT, message, hint);
  return { ...warning(RULE, ["name"], message, hint), severity: "note" };
}

/** The server counts such a request as a broken connection: see `core/net/dial/mysql_login.ts`. */
function locksOut(kind: Kind): Problem {
  const message = `the \`${kind}\` check goes to MySQL's own port, where it cannot pass, and ` +
    "makes the server block this machine's address";
  const hint = "write `tcp: true` instead, or add the `port` of an agent beside the server";
  return problem(RULE, AT, message, hint);
}

function hasOnlyTcp({ ports }: Service): boolean {
  return ports.filter(isTcp).every(({ protocol }) => isOpaque(protocol));
}

function isTcp({ protocol }: ServicePort): boolean {
  return protocol !== "UDP";
}

/** Returns a port of the service, a number that is none of them, or the reason for neither. */
function selectPort(
  all: readonly ServicePort[],
  kind: Kind,
  written: string | number | undefined,
): ServicePort | number | string {
  const ports = all.filter(isTcp);
  if (written === undefined) {
    return ports.find(({ protocol }) => SUITABLE[kind].includes(protocol)) ?? ports[0]!;
  }
  const wanted = Number(written);
  const isNumber = /^[1-9]\d*$/.test(String(written)) && wanted <= 65535;
  return ports.find(({ name }) => name === written) ??
    ports.find(({ number }) => number === wanted) ??
    ports.find(({ targetPort }) => targetPort === wanted) ??
    (isNumber
      ? wanted
      : `the service has no TCP port named ${JSON.stringify(shorten(String(written)))}`);
}

function toCheck(
  settings: HealthCheckSettings,
  port: ServicePort | number,
  service: Service,
): HealthCheck {
  const { http, grpc, interval = DEFAULT_INTERVAL, timeout = DEFAULT_TIMEOUT } = settings;
  const protocol = typeof port === "number" ? undefined : port.protocol;
  const probe: ProbeKind = http !== undefined
    ? { kind: "http", path: http, ...(protocol === "HTTP2" ? { http2: true } : {}) }
    : grpc !== undefined
    ? { kind: "grpc", service: grpc === true ? "" : grpc }
    : { kind: "tcp" };
  const needsTls = probe.kind !== "tcp" && (protocol === "HTTPS" || protocol === "TLS");
  const proxyTls = typeof port === "number" ? undefined : originatedOn(service, port);
  // A TCP check sends nothing, so it does without the files of a policy, which are on the proxies.
  const isSpared = probe.kind === "tcp" && service.tls === undefined && proxyTls !== undefined &&
    needsCredentials(proxyTls);
  const tls = settings.tls ?? (proxyTls && !isSpared ? tlsFilesOf(proxyTls) : undefined) ??
    (needsTls && healthTls.parse(true));
  const { host, status, headers = {} } = settings;
  const isRequest = probe.kind !== "tcp";
  return {
    ...probe,
    ...(host !== undefined && (isRequest || tls !== false) && { host }),
    ...(status !== undefined && probe.kind === "http" && { status }),
    ...(isRequest && Object.keys(headers).length > 0 && { headers }),
    port: typeof port === "number" ? port : port.name,
    ...(tls === false ? {} : { tls }),
    ...(settings.tls === false && { isPlaintext: true }),
    interval,
    timeout: Math.min(timeout, interval),
    unhealthyAfter: settings.unhealthyAfter ?? 3,
    healthyAfter: settings.healthyAfter ?? 2,
  };
}

function checkPort(
  input: HealthCheckInput | undefined,
  kind: Kind,
  port: ServicePort | number,
): Problem[] {
  if (typeof port === "number") {
    // The check for a primary usually asks an agent beside the database.
    if (input?.port === undefined || input.primary) return [];
    const message =
      `the service has no TCP port ${port}, so the check uses that port of each endpoint`;
    const hint = "correct the number, unless the endpoints have a separate port for health checks";
    return [{ ...warning(RULE, [...AT, "port"], message, hint), severity: "note" }];
  }
  if (kind === "http" && port.protocol === "GRPC") {
    const message = `the \`http\` check uses HTTP/1.1, but port ${port.number} is GRPC`;
    const hint =
      `write \`healthCheck: { grpc: true }\`, or \`port: ${port.number}\` in the check if the server speaks both`;
    return input?.port === undefined ? [warning(RULE, input ? AT : ["name"], message, hint)] : [];
  }
  // With `primary`, a `tcp` check is no cure, so `checkPrimaryPort` reports this.
  if (kind === "tcp" || input?.primary || !DATABASE_PROTOCOLS.includes(port.protocol)) return [];
  return [warning(
    RULE,
    input === undefined ? ["name"] : AT,
    `the \`${kind}\` check will fail, because port ${port.number} is ${port.protocol}`,
    "write `healthCheck: { tcp: true }` on the service, or select another `port`",
  )];
}

/** A proxy takes the name for a wildcard host from each request, which a check does not have. */
function checkServerName(
  { tls, host }: HealthCheck,
  port: ServicePort | number,
  service: Service,
): Problem[] {
  const proxyTls = typeof port === "number" ? undefined : originatedOn(service, port);
  if (proxyTls === undefined || proxyTls.insecureSkipVerify || tls === undefined) return [];
  const hasName = (one: string): boolean =>
    serverNames(service, proxyTls, one).subjectAltNames.length > 0;
  if ((host ?? tls.serverName) !== undefined || service.hosts.some(hasName)) return [];
  const message = "the health check has no name to verify, because every host is a wildcard";
  const hint = `add \`host: ${service.hosts[0]!.replace("*", "www")}\` to \`healthCheck\``;
  return [warning(RULE, ["tls"], message, hint)];
}

function checkSkipped(input: HealthCheckInput | undefined, { endpoints }: Service): Problem[] {
  if (input === undefined || endpoints.every(isCheckable)) return [];
  const message =
    "Unix sockets and endpoints without an address are not checked, and stay in service";
  return [warning(RULE, AT, message)];
}
