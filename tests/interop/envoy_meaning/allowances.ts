/**
 * The differences that are deliberate. Each is named after its row in
 * docs/reference/clients.md.
 *
 * @module
 */
import { NO_ANSWER, NO_CLUSTER, type Probe } from "./client.ts";
import { type Case, ofKind } from "./manifest.ts";
import { LISTENERS, type Side } from "./network.ts";
import { ANY_ADDRESS } from "./probes.ts";

/** For each side, the distinct answers and backend arrivals of a probe, sorted. */
export type Outcomes = Readonly<Record<Side, readonly string[]>>;

export interface Setting {
  readonly case: Case;
  /** The ports on which istiod's sidecar proxies TCP to a cluster that it does not have. */
  readonly danglingPorts: readonly number[];
}

interface Difference extends Outcomes, Setting {
  readonly probe: Probe;
}

const HTTP_PROTOCOL = /^(HTTP2?|GRPC.*)$/;

export const ALLOWANCES: Readonly<Record<string, (difference: Difference) => boolean>> = {
  "Unknown destinations": (difference) => {
    const { istiod, pinnace } = difference;
    const isUndeclared = isUnknown(difference) || isUnknownAddress(difference);
    return isRefusal(istiod) && (isRefusal(pinnace) || isDetected(difference) && isUndeclared);
  },
  "Short names": ({ istiod, probe, case: one }) =>
    isRefusal(istiod) &&
    ofKind(one, "ServiceEntry").some(({ spec }) =>
      spec.hosts.some((host) => host.startsWith(`${nameOf(probe)}.`))
    ),
  "Silent clients": (difference) =>
    difference.probe.kind === "silent" && isDetected(difference) &&
    difference.istiod.includes(NO_ANSWER) && difference.pinnace.every((fact) => /^hi /.test(fact)),
  "Missing destinations": ({ istiod, pinnace, probe, danglingPorts }) =>
    istiod.some((fact) => fact.endsWith(NO_CLUSTER)) ||
    istiod.includes("closed") && danglingPorts.includes(probe.port) ||
    // A route without any destination also loses its CORS policy and header changes.
    "method" in probe && probe.method === "OPTIONS" && String(pinnace).endsWith(NO_CLUSTER) &&
      istiod.every((fact) => fact.includes("access-control-allow")),
  "Unmatched SNI": ({ pinnace, probe, case: one }) =>
    probe.kind === "tls" && isRefusal(pinnace) && !declares(one, probe.sni, probe.port),
  "Redirect ports": ({ istiod, pinnace, probe: { port } }) => {
    const portless = (facts: readonly string[]) => String(facts).replaceAll(/:\d+/g, "");
    return String(pinnace).includes(`:${port + LISTENERS.portOffset}/`) &&
      portless(istiod) === portless(pinnace);
  },
  "Shared addresses": ({ probe, case: one }) =>
    (probe.kind === "tls" || nameOf(probe) === probe.address) &&
    ofKind(one, "ServiceEntry").some(({ spec }) =>
      spec.hosts.length > 1 && spec.addresses?.includes(probe.address)
    ),
  "Undeclared ports": (difference) => {
    const { pinnace, probe, case: one } = difference;
    const services = ofKind(one, "ServiceEntry").flatMap(({ spec }) => spec.hosts);
    return isRefusal(pinnace) && isUnknown(difference) &&
      ruleHosts(one).some((host) =>
        covers(host, nameOf(probe)) && services.some((service) => covers(host, service))
      );
  },
  "Cluster hosts without a service": ({ pinnace, probe, case: one }) =>
    isRefusal(pinnace) && probe.port === 80 &&
    ruleHosts(one).some((host) => covers(host, nameOf(probe))) &&
    nameOf(probe).endsWith(".svc.cluster.local") &&
    (hasSidecar(one) || hiddenEntries(one).some(({ spec }) => spec.hosts.includes(nameOf(probe)))),
  "HTTP/1.0": ({ pinnace, probe }) => probe.kind === "HTTP/1.0" && String(pinnace) === "426 {}",
  "Default SNI": ({ istiod, pinnace }) =>
    String(pinnace).replaceAll(/TLS\(.*?\)/g, "TLS()") === String(istiod),
  "Hidden destinations": ({ istiod, pinnace, probe, case: one }) =>
    hiddenEntries(one).some(({ metadata, spec: { hosts } }) =>
      metadata.namespace === one.namespace && mayRoute(one, probe, hosts) &&
      // Either the hidden entry got the request, or it was the route's only destination.
      (istiod.some((fact) => fact.startsWith("backend") && !pinnace.includes(fact)) ||
        pinnace.some((fact) => fact.endsWith(NO_CLUSTER)))
    ),
};

/** Returns the name of the first allowance that covers a difference. */
export function allowanceFor(difference: Difference): string | undefined {
  return Object.keys(ALLOWANCES).find((name) => ALLOWANCES[name]!(difference));
}

/** Whether the proxy knew no destination, or refused the upgrade or the HTTP version. */
function isRefusal(facts: readonly string[]): boolean {
  return facts.every((fact) => /^(closed|(400|404|426|502) \{\}|403 \{.*\})$/.test(fact));
}

/** Whether some entry leaves the protocol of the probe's port to be detected. */
function isDetected({ probe, case: one }: Difference): boolean {
  return ofKind(one, "ServiceEntry").flatMap(({ spec }) => spec.ports ?? [])
    .some(({ number, protocol }) => number === probe.port && protocol === undefined);
}

function isUnknown({ probe, case: one }: Difference): boolean {
  return "authority" in probe && !declares(one, nameOf(probe), probe.port);
}

/** Whether an HTTP probe dials no service's address, on a port where every service has one. */
function isUnknownAddress({ probe, case: one }: Difference): boolean {
  const onPort = ofKind(one, "ServiceEntry").filter(({ spec }) =>
    spec.ports?.some(({ number }) => number === probe.port)
  );
  return "authority" in probe && probe.address === ANY_ADDRESS &&
    onPort.every(({ spec }) => spec.addresses !== undefined);
}

/** Whether an entry has a host that matches `name` on the port. */
function declares(one: Case, name: string, port: number): boolean {
  return ofKind(one, "ServiceEntry").some(({ spec }) =>
    spec.ports?.some(({ number }) => number === port) &&
    spec.hosts.some((host) => covers(host, name.toLowerCase()))
  );
}

/** Returns the entries that `exportTo` hides from the client. */
function hiddenEntries(one: Case) {
  return ofKind(one, "ServiceEntry").filter(({ metadata, spec: { exportTo = ["*"] } }) =>
    !exportTo.some((to) => to === "*" || (to === "." ? metadata.namespace : to) === one.namespace)
  );
}

function hasSidecar({ manifests }: Case): boolean {
  return manifests.some(({ kind }) => kind === "Sidecar");
}

function ruleHosts(one: Case): string[] {
  return ofKind(one, "VirtualService").flatMap(({ spec }) => spec.hosts ?? []);
}

/** Whether a host, which may be a wildcard or short, stands for a name. */
function covers(host: string, name: string): boolean {
  if (host.startsWith("*")) return name.endsWith(host.slice(1));
  return host === (host.includes(".") ? name : name.split(".")[0]);
}

/** Whether a VirtualService that may apply to the probe has one of the hosts as a destination. */
function mayRoute(one: Case, probe: Probe, destinations: readonly string[]): boolean {
  const name = nameOf(probe);
  const applies = (host: string) => covers(host, name) || host.startsWith(`${name}.`);
  // Only on a port that every entry declares as HTTP does the name alone select the route.
  const byAddress = name === probe.address ||
    ofKind(one, "ServiceEntry").flatMap(({ spec }) => spec.ports ?? []).some((port) =>
      port.number === probe.port && !HTTP_PROTOCOL.test(port.protocol ?? "")
    );
  const rules = JSON.stringify(
    ofKind(one, "VirtualService").filter(({ spec }) =>
      byAddress || (spec.hosts?.some(applies) ?? true)
    ),
  );
  return destinations.flatMap((host) => [host, host.split(".")[0]])
    .some((host) => rules.includes(`"host":"${host}"`));
}

function nameOf(probe: Probe): string {
  return "authority" in probe ? probe.authority.toLowerCase().replace(/\.?(:\d+)?$/, "") : "";
}
