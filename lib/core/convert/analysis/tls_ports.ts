/** Rules that compare a port's protocol and number with the TLS settings that apply to it. */
import { ROOT_NAMESPACE } from "../../../base/model/audience.ts";
import {
  callerEncrypts,
  HTTP_PORT,
  HTTPS_PORT,
  isPlainHttp,
  plaintextProtocolOf,
  tlsMismatchOf,
} from "../../../base/model/port_tls.ts";
import { quote } from "../rules/names.ts";
import type { Path } from "../../../base/util/value_path.ts";
import type { AnalysisIndex } from "./analysis_index.ts";
import { type AnalysisRule, isInternalHost } from "./analysis_rule.ts";
import {
  type AnalysedObject,
  type Encryption,
  type Facts,
  fullName,
  type PortFacts,
} from "./facts.ts";
import { encryptionAt } from "./policy_index.ts";

/** A port on one host of a ServiceEntry. */
export interface HostPort {
  readonly service: Facts;
  readonly host: string;
  readonly port: PortFacts;
}

/** A DestinationRule that applies to a port for the clients in one namespace. */
export interface Applied {
  readonly rule: AnalysedObject;
  readonly client: string;
  readonly subset: string;
  readonly encryption: Encryption | undefined;
}

export function appliedRules(
  { precedence, routes }: AnalysisIndex,
  { service, host, port }: HostPort,
  clients: readonly string[] = precedence.clientsOf(host, service),
  subsets: readonly string[] = routes.subsetsOf(host),
): Applied[] {
  return clients.flatMap((client) =>
    precedence.rulesFor(host, service.namespace, client).flatMap((rule) =>
      subsets.map((subset) => {
        const encryption = encryptionAt(rule.facts.policy!, port.number, subset);
        return { rule, client, subset, encryption };
      })
    )
  );
}

/**
 * Calls `check` for the hosts of each port that `isSuspect` selects, until it returns true. `path`
 * leads to the port.
 */
export function checkPorts(
  { members }: AnalysisIndex,
  isSuspect: (port: PortFacts, service: Facts) => boolean,
  check: (at: HostPort, member: AnalysedObject, path: Path) => boolean,
): void {
  for (const member of members) {
    const service = member.facts;
    service.entry?.ports.forEach((port, index) => {
      if (!isSuspect(port, service)) return;
      service.entry!.hosts.some((host) => check({ service, host, port }, member, ["ports", index]));
    });
  }
}

const READS: AnalysisRule["reads"] = ["entry", "policy", "route", "gateway"];

/** Returns a rule that originates TLS for ordinary clients, and not only for a gateway. */
export function originatingRule(objects: AnalysisIndex, at: HostPort): AnalysedObject | undefined {
  if (!objects.precedence.mayOriginate(at.host)) return undefined;
  return appliedRules(objects, at).find(({ rule, client, encryption }) =>
    encryption === "originated" && !rule.facts.policy!.isSelective &&
    (client !== ROOT_NAMESPACE || at.service.namespace === ROOT_NAMESPACE)
  )?.rule;
}

const tlsInsideTls: AnalysisRule = {
  id: "pinnace/tls-inside-tls",
  severity: "warning",
  reads: READS,
  check: (objects, report) => {
    const isSuspect = (port: PortFacts): boolean => tlsMismatchOf(port, true) === "twice";
    checkPorts(objects, isSuspect, (at, member, path) => {
      const rule = originatingRule(objects, at);
      if (rule === undefined || objects.routes.getsPlaintext(at.host, at.port.number)) return false;
      const { isManifest } = rule.facts;
      report(isManifest ? rule : member, () => ({
        path: isManifest ? tlsPath(rule.facts, at.port) : path,
        message: `callers of ${quote(at.host)} already encrypt on port ${at.port.number}, and ` +
          `DestinationRule ${fullName(rule.facts)} encrypts again, so their calls fail`,
        hint: plaintextPortsEdit(at),
      }));
      return true;
    });
  },
};

/** Returns the setting that makes a rule originate TLS on a port. */
function tlsPath({ policy }: Facts, { number }: PortFacts): Path {
  if (encryptionAt(policy!, number) !== "originated") return ["subsets"];
  const index = policy!.traffic!.ports.findIndex(([port]) => port === number);
  return ["trafficPolicy", ...index < 0 ? [] : ["portLevelSettings", index], "tls"];
}

function plaintextPortsEdit(at: HostPort): string {
  const plain = at.service.entry!.ports.find((port) => !callerEncrypts(port));
  if (plain !== undefined) {
    return `set \`tls\` only for the plaintext ports: \`${
      portSettings({ ...at, port: plain }, at.host)
    }\``;
  }
  const protocol = at.port.protocol === "HTTPS" ? "HTTP" : "TCP";
  return `remove the rule's \`tls\`; if callers send plaintext, ${protocolEdit(at, protocol)} ` +
    `for ${fullName(at.service)} instead`;
}

const startsInPlaintext: AnalysisRule = {
  id: "pinnace/starts-in-plaintext",
  severity: "warning",
  reads: READS,
  check: (objects, report) => {
    const isSuspect = (port: PortFacts): boolean => tlsMismatchOf(port, true) === "handshake";
    checkPorts(objects, isSuspect, (at, member, path) => {
      const rule = originatingRule(objects, at);
      if (rule === undefined && !callerEncrypts(at.port)) return false;
      if (isPlainHttp(at.port) && objects.routes.isBypassed(at.host, at.port.number)) return false;
      report(member, () => ({ path, ...describeHandshake(objects, at, rule?.facts) }));
      return true;
    });
  },
};

function describeHandshake(objects: AnalysisIndex, at: HostPort, rule: Facts | undefined) {
  const { service, port } = at;
  const isHttp = port.backend === HTTP_PORT;
  const cause = `${plaintextProtocolOf(port)} on port ${port.backend ?? port.target} ` +
    "starts in plaintext";
  if (rule === undefined) {
    return {
      message: `${cause}, but a ${port.protocol} port takes only connections that start with TLS`,
      hint: `${protocolEdit(at, "TCP")}; the caller can still switch to TLS by itself`,
    };
  }
  const setting = rule.isManifest ? `the \`tls\` of DestinationRule ${fullName(rule)}` : "`tls`";
  const toHttps = service.isManifest
    ? "set `targetPort: 443`"
    : `write \`${port.number}:443/${port.protocol}\``;
  return {
    message: `${cause}, but ${setting} makes proxies start with a TLS handshake`,
    hint: isHttp
      ? `${toHttps} to reach the backend's HTTPS port${
        andHttpsPort(objects, at)
      }; or remove ${setting}`
      : `turn on TLS in the caller, and remove ${setting}`,
  };
}

/** Whether a mesh may resolve a name from outside it to a virtual IP that lacks port 443. */
export function losesHttpsPort(objects: AnalysisIndex, { service, host }: HostPort): boolean {
  // Only a mesh captures DNS.
  if (objects.callers.every((caller) => caller === "envoy")) return false;
  if (isInternalHost(host, service, objects)) return false;
  if (!service.entry!.virtualHosts.includes(host)) return false;
  return objects.precedence.clientsOf(host, service).some((client) =>
    !objects.entries.visibleFrom(host, client).some(({ ports, first }) =>
      ports.has(HTTPS_PORT) && first!.namespace === service.namespace &&
      first!.entry!.hosts.includes(host)
    )
  );
}

/** Continues a remedy that leads to TLS on port 443, which would otherwise get a finding of its own. */
export function andHttpsPort(objects: AnalysisIndex, at: HostPort): string {
  if (!losesHttpsPort(objects, at)) return "";
  return `, and add the port \`${httpsPortOf(at)}\` for callers that use https://`;
}

/** Formats port 443 as the service or manifest would list it. */
export function httpsPortOf({ service, host }: HostPort): string {
  // A wildcard may have resolution DYNAMIC_DNS, which does not take HTTPS.
  const protocol = host.startsWith("*") ? "TLS" : "HTTPS";
  return service.isManifest
    ? `{ number: ${HTTPS_PORT}, name: ${protocol.toLowerCase()}, protocol: ${protocol} }`
    : `${HTTPS_PORT}/${protocol}`;
}

/** Says how to give a port another protocol. */
export function protocolEdit({ service, port }: HostPort, protocol: string): string {
  if (service.isManifest) return `set \`protocol: ${protocol}\``;
  const target = port.target === port.number ? "" : `:${port.target}`;
  return `write \`${port.number}${target}/${protocol}\``;
}

/**
 * Formats the settings that encrypt one port, for a server with the name `sni`. Without
 * `subjectAltNames`, Istio verifies no name on a TCP port, or if `sni` is set.
 */
export function portSettings({ service, port }: HostPort, sni: string | undefined): string {
  const isNamed = sni !== undefined && !sni.startsWith("*");
  const verified = service.entry!.certificateNames?.map((name) => JSON.stringify(name)) ??
    (isNamed ? [sni] : []);
  const tls = [
    "mode: SIMPLE",
    ...isNamed ? [`sni: ${sni}`] : [],
    ...verified.length > 0 ? [`subjectAltNames: [${verified.join(", ")}]`] : [],
  ];
  return `portLevelSettings: [{ port: { number: ${port.number} }, tls: { ${tls.join(", ")} } }]`;
}

export const TLS_RULES: readonly AnalysisRule[] = [tlsInsideTls, startsInPlaintext];
