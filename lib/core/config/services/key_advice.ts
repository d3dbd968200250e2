/**
 * Hints for keys that are in the wrong place in a service. The nearest valid key is often wrong
 * advice here: `address` means a backend, but `addresses` holds virtual IPs.
 */
import { isMapping } from "../../../base/util/is_mapping.ts";
import { isIpv4 } from "../../../base/model/address_syntax.ts";
import { shorten } from "../../../base/model/describe.ts";
import type { Finding } from "../../../base/model/finding.ts";
import type { ServicePort } from "../../../base/model/service.ts";
import { check } from "../check.ts";
import type { Path } from "../../../base/util/value_path.ts";
import type { Problem } from "../problem.ts";
import { asYaml, longForm } from "./endpoint_address.ts";
import { normalisePort } from "./normalise.ts";
import { serviceSchema } from "./schema.ts";

type Mapping = Readonly<Record<string, unknown>>;

/** Keys that other tools use for the backends of a service, or for the address of one. */
const BACKEND_KEY = /^(?:address|(?:ip|url|backend|server|target|upstream|instance)s?)$/;
const ADDRESS_KEY = /^(?:host|hostname|ip|url|addresses)$/;

/** Keys that other tools use for a health check. */
const CHECK_KEY = /^(?:health|(?:health[-_]?)?checks?|(?:readiness|liveness)?probe)$/i;

/** The fields of Istio's TrafficPolicy that are no keys of a service. */
const POLICY_FIELD =
  /^(?:connectionPool|loadBalancer|outlierDetection|portLevelSettings|proxyProtocol|retryBudget)$/;

/** Returns `problems` with better hints for the misplaced keys of `service`, as written. */
export function withKeyAdvice(
  service: unknown,
  problems: readonly (Problem | Finding)[],
): readonly (Problem | Finding)[] {
  if (!isMapping(service)) return problems;
  return problems.map((found) => {
    const hint = found.rule === "config/unknown-key" || isEndpointPortsType(found)
      ? adviceFor(service, found.path ?? [])
      : undefined;
    return hint === undefined ? found : { ...found, hint };
  });
}

function isEndpointPortsType({ rule, path = [] }: Problem | Finding): boolean {
  return rule === "config/type" && path.length === 3 && path[0] === "endpoints" &&
    path[2] === "ports";
}

function adviceFor(service: Mapping, path: Path): string | undefined {
  const key = String(path.at(-1));
  if (path.length === 1) return serviceKey(service, key);
  const [section, index] = path;
  const value = service[section!];
  if (section === "workloadSelector") return selectorKey(key);
  // A single item may stand for a list.
  const item = Array.isArray(value) ? value[index as number] : value;
  if (!isMapping(item)) return undefined;
  if (section === "endpoints") return endpointKey(service, item, key);
  return section === "ports" ? portKey(item, key) : undefined;
}

function serviceKey(service: Mapping, key: string): string | undefined {
  const value = service[key];
  const into = (target: string): string =>
    Object.hasOwn(service, target) ? `move it into \`${target}\`` : `rename it to \`${target}\``;
  if (key === "address" && (service.endpoints ?? service.workloadSelector) !== undefined) {
    return `for a virtual IP, ${into("addresses")}; backends go in \`endpoints\``;
  }
  const isHost = key === "host" || key === "hostname";
  if (BACKEND_KEY.test(key) || (isHost && isBackend(value))) {
    return `${into("endpoints")}, which lists the backends`;
  }
  if (isHost) return `${into("hosts")}, the names that clients call; backends go in \`endpoints\``;
  if (key === "endpoint" || key === "port") return into(`${key}s`);
  if (CHECK_KEY.test(key)) return "write `healthCheck`, as in `healthCheck: { http: /healthz }`";
  if (POLICY_FIELD.test(key)) return "move it under `trafficPolicy`";
  if (key === "alias") return into("aliases");
  if (key === "selector") return "rename it to `workloadSelector`, with the labels under `labels`";
  if (key === "protocol" || key === "targetPort") {
    return `it is part of each port: write \`ports: [${shortPorts(service)}]\``;
  }
  return undefined;
}

/** Whether a value cannot be a host of the service: it is an IP address, or has a port. */
function isBackend(value: unknown): boolean {
  return typeof value === "string" &&
    (value.includes(":") || isIpv4(value));
}

/** The number of ports that a hint lists. */
const MAX_LISTED_PORTS = 10;

/** Formats the service's ports with the `protocol` and `targetPort` that are written beside them. */
function shortPorts(service: Mapping): string {
  const { protocol, targetPort } = service;
  const ports = portsOf(service);
  const shown = ports.length > 0 ? ports.slice(0, MAX_LISTED_PORTS) : [normalisePort(80)];
  return shown.map((port) => {
    const target = port.targetPort ?? (typeof targetPort === "number" ? targetPort : undefined);
    const isDefault = port.protocol === "TCP" && typeof protocol === "string";
    const name = isDefault ? shorten(protocol).toUpperCase() : port.protocol;
    return `${port.number}${target === undefined ? "" : `:${target}`}/${name}`;
  }).join(", ");
}

/** Returns the service's ports, or none if they are invalid. */
function portsOf({ ports, port }: Mapping): readonly ServicePort[] {
  const checked = check(serviceSchema.shape.ports, ports ?? port);
  return checked.ok ? checked.value.map(normalisePort) : [];
}

function endpointKey(service: Mapping, endpoint: Mapping, key: string): string | undefined {
  const value = endpoint[key];
  if (ADDRESS_KEY.test(key)) {
    return Object.hasOwn(endpoint, "address")
      ? "remove it; an endpoint has one `address`"
      : "rename it to `address`";
  }
  if (CHECK_KEY.test(key)) return "move it to `healthCheck` of the service, for all its endpoints";
  if (key === "name") return "remove it; endpoints have no names";
  if (key === "protocol") return "remove it; the protocol belongs in the service's `ports`";
  if (key === "zone" || key === "region") return "write `locality: region/zone` instead";
  if (key === "version") {
    return `write \`labels: { version: ${JSON.stringify(shorten(String(value)))} }\` instead`;
  }
  if (key === "port" || key === "ports" || key === "targetPort") {
    return endpointPort(service, endpoint, [value].flat()[0]);
  }
  // `10.0.0.1: 8080` is a mapping.
  if (!key.includes(".") || typeof value !== "number") return undefined;
  return `remove the space after the colon: \`${asYaml(`${shorten(key)}:${value}`)}\``;
}

function endpointPort(service: Mapping, endpoint: Mapping, value: unknown): string {
  const port = /^\d{1,5}$/.test(String(value)) ? Number(value) : 8080;
  const written = endpoint.address ?? endpoint.host ?? endpoint.ip;
  const address = typeof written === "string" && !written.includes("@") ? written : "10.0.0.1";
  const ports = portsOf(service);
  if (ports.length === 0) return "add the port to the address, as in `10.0.0.1:8080`";
  return `set the port by its name: \`${longForm({ address, ports: {} }, port, ports)}\``;
}

function portKey(port: Mapping, key: string): string | undefined {
  if (key === "port") return "rename it to `number`";
  if (key === "appProtocol") return "rename it to `protocol`";
  const value = port[key];
  if (typeof value !== "number" || Object.hasOwn(port, "number")) return undefined;
  // `80: 8080` and `http: 80` are mappings.
  if (/^\d{1,5}$/.test(key)) return `remove the space after the colon: \`${key}:${value}\``;
  const isProtocol = /^(?:https?|http2|grpc|tcp|tls|udp)$/i.test(key);
  return isProtocol ? `write \`${value}/${key.toUpperCase()}\`` : undefined;
}

function selectorKey(key: string): string | undefined {
  if (key === "matchLabels") return "rename it to `labels`";
  return /^labels?$/i.test(key) ? undefined : "put the labels under `labels`";
}
