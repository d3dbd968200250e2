/**
 * Refuses plain HTTP to a backend that expects TLS. A service must be encrypted for every caller.
 * For a manifest, any caller is enough, because Istio's own examples limit their rules to some.
 */
import {
  callerEncrypts,
  hasHttpsBackend,
  isPlainHttp,
  tlsMismatchOf,
} from "../../../base/model/port_tls.ts";
import { quote } from "../rules/names.ts";
import type { AnalysisIndex } from "./analysis_index.ts";
import type { AnalysisRule, ReportProblem } from "./analysis_rule.ts";
import { backendsOf } from "./backend_facts.ts";
import { type Facts, fullName, type PortFacts } from "./facts.ts";
import {
  ANY_NAMESPACE,
  exposes,
  isSettledIn,
  type PlaintextCall,
  plaintextCallsOf,
  plaintextCallsTo,
} from "./plaintext_calls.ts";
import { encryptEdit, type Exposure, orWayOut, portRemedy } from "./plaintext_remedies.ts";
import { type Flow, MESH, namespacesOfGateway } from "./route_index.ts";
import { checkPorts, type HostPort, protocolEdit } from "./tls_ports.ts";

export const PLAINTEXT_RULE: AnalysisRule = {
  id: "pinnace/plaintext-to-https",
  severity: "error",
  reads: [
    ...["entry", "backends", "selector", "httpsWorkload", "allowsPlaintext", "isMoving"] as const,
    ...["policy", "route", "gateway"] as const,
  ],
  check: (objects, report) => {
    checkPorts(objects, isSuspect, (at, member, path) => {
      const exposure = exposureOf(objects, at);
      if (exposure === undefined) return false;
      report(member, () => ({
        path,
        message: describeExposure(objects, exposure),
        hint: portRemedy(objects, exposure),
      }));
      return true;
    });
    for (const flow of objects.routes.flows) checkHttpRoute(objects, flow, report);
  },
};

function isSuspect(port: PortFacts, { backends, allowsPlaintext }: Facts): boolean {
  return backends !== undefined && !allowsPlaintext && !callerEncrypts(port);
}

function exposureOf(objects: AnalysisIndex, at: HostPort): Exposure | undefined {
  // Once a service has needed its workloads, each edit of a WorkloadEntry runs this rule again.
  if (at.service.backends!.needsHttpsPort && !objects.selectsHttpsPort(at.service)) {
    return undefined;
  }
  const secure = backendsOf(objects, at.service, at.port).filter(({ expectsTls }) => expectsTls);
  if (secure.length === 0) return undefined;
  if (at.service.isManifest && !failsForAll(objects, at)) return undefined;
  for (const call of plaintextCallsTo(objects, at)) {
    const backend = secure.find((one) => exposes(call, at, one));
    if (backend !== undefined) return { ...at, call, backend: backend.port };
  }
  return undefined;
}

/** The test for a manifest: its first backend expects TLS, and no caller's rule encrypts. */
function failsForAll(objects: AnalysisIndex, at: HostPort): boolean {
  const { service, host, port } = at;
  const isEvident = tlsMismatchOf(port, false) === "plaintext" ||
    service.entry!.certificateNames !== undefined;
  return isEvident && !objects.routes.isBypassed(host, port.number) && !isSettled(objects, at);
}

/** Whether the rule of any of these clients settles the port for any of these subsets. */
function isSettled(
  objects: AnalysisIndex,
  at: HostPort,
  clients: readonly string[] = objects.precedence.clientsOf(at.host, at.service),
  subsets: readonly string[] = objects.routes.subsetsOf(at.host),
): boolean {
  return clients.some((client) => subsets.some((one) => isSettledIn(objects, at, client, one)));
}

function describeExposure(objects: AnalysisIndex, exposure: Exposure): string {
  const { service, host, port, call, backend } = exposure;
  const isPartial = call.gateway !== MESH || call.rivalry !== undefined ||
    isSettled(objects, exposure);
  const what = `would send calls to ${quote(host)} in plaintext to port ${backend}`;
  if (!isPartial && service.entry!.certificateNames !== undefined) {
    return `sidecars ${what}, because \`subjectAltNames\` makes only a directly served Envoy encrypt`;
  }
  const callers = isPartial ? describeCallers(call) : "proxies";
  const expected = isPlainHttp(port) ? "HTTPS" : "TLS";
  return `${callers} ${what}, which expects ${expected}, and expose any credentials`;
}

function describeCallers({ gateway, namespaces: [client] }: PlaintextCall): string {
  if (gateway !== MESH) return `Gateway ${gateway}`;
  return `sidecars in ${client === ANY_NAMESPACE ? "other namespaces" : `namespace ${client}`}`;
}

/**
 * Checks an `http` route that leads to another port or host, or that belongs to a gateway. The
 * check of a service's plain port has covered its routes.
 */
function checkHttpRoute(objects: AnalysisIndex, flow: Flow, report: ReportProblem): void {
  const { member, target, gateway, isDirect } = flow;
  const at = target.path[0] === "http" && !isDirect ? destinationOf(objects, flow) : undefined;
  if (at === undefined || at.service.allowsPlaintext) return;
  const { service, host, port } = at;
  if (!callerEncrypts(port) && !(service.isManifest && hasHttpsBackend(port))) return;
  // Such a port has a finding of its own.
  if (isPlainHttp(port) && failsForAll(objects, at)) return;
  const clients = gateway === MESH
    ? objects.precedence.clientsOf(host, service)
    : namespacesOfGateway(gateway, objects.byName);
  if (service.isManifest && isSettled(objects, at, clients, [target.subset])) return;
  const [call] = plaintextCallsOf(objects, at, flow);
  if (call === undefined) return;
  report(member, () => {
    const edit = encryptEdit(objects, { ...at, call, backend: port.backend ?? port.target });
    const isUnencrypted = callerEncrypts(port) && !isSettled(objects, at);
    return {
      path: target.path,
      message: `${gateway === MESH ? "sidecars" : `Gateway ${gateway}`} would send the requests ` +
        `of this route in plaintext to port ${port.number} of ${quote(host)}, which expects TLS`,
      hint: `for ${fullName(service)}, ${isUnencrypted ? `${protocolEdit(at, "HTTP")} and ` : ""}` +
        edit + orWayOut(objects, at),
    };
  });
}

/** Returns the port that a route leads to: the one that it names, or the service's only one. */
function destinationOf({ entries }: AnalysisIndex, { member, target }: Flow): HostPort | undefined {
  const { host, port: number } = target;
  const service = entries.visibleFrom(host, member.facts.namespace)[0]?.first;
  // The rules for a host under a wildcard entry are those of the wildcard.
  if (service === undefined || !service.entry!.hosts.includes(host)) return undefined;
  const ports = service.entry!.ports.filter((one) => (number ?? one.number) === one.number);
  return ports.length === 1 ? { service, host, port: ports[0]! } : undefined;
}
