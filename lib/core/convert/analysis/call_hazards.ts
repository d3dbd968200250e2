/** Rules for valid settings that fail or delay calls, given the defaults of the callers' proxies. */
import { audienceOf } from "../../../base/model/audience.ts";
import { isPlainTcp } from "../../../base/model/auto_address.ts";
import { CONNECT_TIMEOUTS, TURN_ON_DNS_CAPTURE } from "../../../base/model/caller.ts";
import { hasLabels } from "../../../base/model/in_service.ts";
import { isOriginated, SYSTEM_CA_FILES } from "../../../base/model/origination.ts";
import { callerEncrypts, HTTPS_PORT } from "../../../base/model/port_tls.ts";
import type { ServiceTls } from "../../../base/model/service.ts";
import { quote } from "../rules/names.ts";
import { isHttp } from "../rules/protocols.ts";
import type { AnalysisIndex } from "./analysis_index.ts";
import { type AnalysisRule, isInternalHost } from "./analysis_rule.ts";
import { type AnalysedObject, type Facts, fullName, type SettingFacts } from "./facts.ts";
import { ANY_NAMESPACE } from "./plaintext_calls.ts";
import { settingsAt } from "./policy_index.ts";
import type { Flow } from "./route_index.ts";
import { LOST_STICKINESS_RULE } from "./sticky_ports.ts";
import {
  checkPorts,
  type HostPort,
  httpsPortOf,
  losesHttpsPort,
  originatingRule,
} from "./tls_ports.ts";

const missingHttpsPort: AnalysisRule = {
  id: "pinnace/missing-https-port",
  severity: "warning",
  reads: ["entry", "policy", "route"],
  check: (objects, report) => {
    const reported = new Set<AnalysedObject>();
    const isSuspect = (port: HostPort["port"]): boolean =>
      port.backend === HTTPS_PORT && !callerEncrypts(port);
    checkPorts(objects, isSuspect, (at, member) => {
      const rule = losesHttpsPort(objects, at) ? originatingRule(objects, at) : undefined;
      if (rule === undefined || reported.has(member)) return false;
      reported.add(member);
      report(member, () => ({
        path: ["ports"],
        message: `pods that call https://${at.host} fail if the mesh captures DNS, because that ` +
          `name then has a virtual IP without port ${HTTPS_PORT}`,
        hint: httpsPortEdit(at, rule.facts),
      }));
      return true;
    });
  },
};

function httpsPortEdit(at: HostPort, rule: Facts): string {
  const { service, port } = at;
  const edits = [`add \`${httpsPortOf(at)}\` to \`ports\``];
  // A target port is also copied to each endpoint, so only without one are their ports their own.
  if (service.entry!.hasEndpointPorts && port.target !== HTTPS_PORT) {
    const target = service.isManifest
      ? `targetPort: ${HTTPS_PORT}`
      : `"${port.number}:${HTTPS_PORT}/${port.protocol}"`;
    edits.push(`write \`${target}\` in place of the endpoints' own ports`);
  }
  if (settingsAt(rule.policy!, HTTPS_PORT).some(({ tls }) => isOriginated(tls))) {
    const owner = rule.isManifest ? `DestinationRule ${fullName(rule)}` : "`trafficPolicy`";
    edits.push(`move the \`tls\` of ${owner} to \`portLevelSettings\` for port ${port.number}`);
  }
  return edits.join(", and ");
}

/** A note, because the files cannot show that the mesh captures DNS, and are right if it does. */
const needsDnsCapture: AnalysisRule = {
  id: "pinnace/tls-needs-dns-capture",
  severity: "note",
  reads: ["entry", "policy", "route"],
  check: (objects, report) => {
    if (!objects.callers.includes("sidecar")) return;
    const isSuspect = (port: HostPort["port"], { entry }: Facts): boolean =>
      entry!.needsVirtualIp === true && isPlainTcp(port);
    checkPorts(objects, isSuspect, (at, member, path) => {
      const { service, host, port } = at;
      if (isInternalHost(host, service, objects) || !originatingRule(objects, at)) return false;
      report(member, () => ({
        path,
        message: `TLS on port ${port.number} needs DNS capture: a pod that resolves ` +
          `${quote(host)} to its real address bypasses the service, and sends plaintext`,
        hint: `${TURN_ON_DNS_CAPTURE}, unless it is there already, and restart the callers`,
      }));
      return true;
    });
  },
};

/** Istio mounts its own root certificate into every sidecar. */
const FILES_IN_EVERY_SIDECAR: readonly string[] = [
  ...SYSTEM_CA_FILES,
  "/var/run/secrets/istio/root-cert.pem",
];

const meshWideFile: AnalysisRule = {
  id: "pinnace/tls-file-everywhere",
  severity: "warning",
  reads: ["entry", "policy"],
  check: (objects, report) => {
    if (!objects.callers.includes("sidecar")) return;
    for (const member of objects.members) {
      const service = member.facts;
      if (service.entry === undefined || audienceOf(service) !== "*") continue;
      const [found] = awaitedFiles(objects, service);
      if (found === undefined) continue;
      const { rule, settings, field } = found;
      const { isManifest } = rule.facts;
      const owner = `${service.isManifest ? "ServiceEntry" : "the service"} ${fullName(service)}`;
      report(isManifest ? rule : member, () => ({
        path: [...isManifest ? settings.path : [], "tls", field],
        message: `every sidecar in the mesh waits for ${quote(settings.tls![field]!)}, so pods ` +
          "without that file start 15 s late",
        hint: `write \`exportTo: ["."]\` in ${owner}, and add the other namespaces whose pods, ` +
          "gateways or waypoints call it",
      }));
    }
  },
};

interface AwaitedFile {
  readonly rule: AnalysedObject;
  readonly settings: SettingFacts;
  readonly field: "caCertificates" | "clientCertificate";
}

/** Yields the files that any sidecar needs to set up its connections to the service. */
function* awaitedFiles({ precedence }: AnalysisIndex, service: Facts): Iterable<AwaitedFile> {
  const { hosts, ports } = service.entry!;
  const rules = hosts.flatMap((one) => precedence.rulesFor(one, service.namespace, ANY_NAMESPACE));
  for (const rule of rules) {
    const policy = rule.facts.policy!;
    for (const settings of policy.settings) {
      const field = ownFileOf(settings.tls);
      if (field === undefined) continue;
      const isUsed = ports.some(({ number }) =>
        settingsAt(policy, number, settings.subset).includes(settings)
      );
      if (isUsed) yield { rule, settings, field };
    }
  }
}

function ownFileOf(tls: ServiceTls | undefined): AwaitedFile["field"] | undefined {
  if (!isOriginated(tls)) return undefined;
  const { mode, caCertificates = "system", clientCertificate } = tls;
  if (!FILES_IN_EVERY_SIDECAR.includes(caCertificates)) return "caCertificates";
  return mode === "MUTUAL" && clientCertificate !== undefined ? "clientCertificate" : undefined;
}

const timeoutBeforeRetry: AnalysisRule = {
  id: "pinnace/timeout-before-retry",
  severity: "warning",
  reads: ["entry", "endpoints", "isChecked", "policy", "route"],
  check: (objects, report) => {
    const reported = new Set<Facts>();
    for (const flow of objects.routes.flows) {
      const wait = longerWaitOf(objects, flow);
      if (wait === undefined || reported.has(wait.service)) continue;
      const { member, target: { path, retryDeadline } } = flow;
      const { service, connectTimeout } = wait;
      reported.add(service);
      const { isManifest } = member.facts;
      report(isManifest ? member : { facts: service }, () => ({
        path: [...isManifest ? path.slice(0, 2) : [], "timeout"],
        message: `if an endpoint of ${quote(flow.target.host)} does not answer, the timeout of ` +
          `${formatDuration(retryDeadline!)} ends the request before its retry, because proxies ` +
          `wait ${formatDuration(connectTimeout)} for a connection`,
        hint: connectTimeoutEdit(wait, flow),
      }));
    }
  },
};

/** How long proxies wait for a connection to a service, and the settings that apply to it. */
interface ConnectWait {
  readonly service: Facts;
  /** In milliseconds. */
  readonly connectTimeout: number;
  readonly rule: Facts | undefined;
  readonly settings: SettingFacts | undefined;
}

/** Returns a wait that uses up the route's timeout, although another endpoint could answer. */
function longerWaitOf(objects: AnalysisIndex, { member, target }: Flow): ConnectWait | undefined {
  const { host, port, subset, retryDeadline } = target;
  if (retryDeadline === undefined) return undefined;
  const client = member.facts.namespace;
  const audience = audienceOf(member.facts);
  const viewer = audience === "*" ? client : audience[0] ?? client;
  const service = objects.entries.visibleFrom(host, viewer)[0]?.first;
  if (service === undefined || service.isChecked) return undefined;
  const byDefault = defaultConnectTimeout(objects, service);
  const rules = objects.precedence.rulesFor(host, service.namespace, viewer).map((one) =>
    one.facts
  );
  if (byDefault === undefined || countEndpoints(service, rules, subset) < 2) return undefined;
  const rule = rules.find(({ policy }) => policy!.settings.length > 0);
  return service.entry!.ports
    .filter(({ number, protocol }) => isHttp(protocol) && (port ?? number) === number)
    .map(({ number }): ConnectWait => {
      const all = rule === undefined ? [] : settingsAt(rule.policy!, number, subset);
      const settings = all.find((one) => one.connectTimeout !== undefined) ?? all[0];
      return { service, rule, settings, connectTimeout: settings?.connectTimeout ?? byDefault };
    })
    .find(({ connectTimeout }) => retryDeadline <= connectTimeout);
}

/** Returns undefined if no proxy dials the endpoints. A tunnel's port accepts at once. */
function defaultConnectTimeout(objects: AnalysisIndex, { entry }: Facts): number | undefined {
  const isTunnelled = objects.isTunnelled && !entry!.avoidsTunnel;
  const callers = objects.callers.filter((caller) => caller === "envoy" || !isTunnelled);
  return callers.length === 0
    ? undefined
    : Math.max(...callers.map((one) => CONNECT_TIMEOUTS[one]));
}

/** A retry stays in the subset of the first try. */
function countEndpoints(
  { endpoints = [] }: Facts,
  rules: readonly Facts[],
  subset: string,
): number {
  const subsets = rules.flatMap(({ policy }) => policy!.subsets);
  const wanted = subsets.find(({ name }) => name === subset)?.labels;
  return endpoints.filter((labels) => hasLabels({ labels }, wanted)).length;
}

/** In milliseconds. It is long enough for a connection between continents. */
const ADVISED_CONNECT_TIMEOUT = 1000;

function connectTimeoutEdit({ service, rule, settings }: ConnectWait, { target }: Flow): string {
  const advised = Math.min(ADVISED_CONNECT_TIMEOUT, Math.ceil(target.retryDeadline! / 3));
  const pool = `connectionPool: { tcp: { connectTimeout: ${formatDuration(advised)} } }`;
  const orCheck = service.isManifest ? "" : ", or give the service `healthCheck: { tcp: true }`";
  if (rule?.isManifest) {
    const part = settings?.port === undefined ? "trafficPolicy" : `port ${settings.port}`;
    const subset = settings?.subset ? `subset ${settings.subset} of ` : "";
    return `write \`${pool}\` under ${part} in ${subset}DestinationRule ${
      fullName(rule)
    }${orCheck}`;
  }
  const policy = `\`trafficPolicy: { ${pool} }\``;
  if (service.isManifest) return `write ${policy} in a DestinationRule for ${quote(target.host)}`;
  return `write ${policy} in the service, and repeat it in any \`portLevelSettings\`${orCheck}`;
}

function formatDuration(ms: number): string {
  return ms % 1000 === 0 ? `${ms / 1000}s` : `${ms}ms`;
}

export const CALL_HAZARD_RULES: readonly AnalysisRule[] = [
  missingHttpsPort,
  needsDnsCapture,
  meshWideFile,
  timeoutBeforeRetry,
  LOST_STICKINESS_RULE,
];
