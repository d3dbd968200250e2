/** Decides for `ping` which host an endpoint is called as, and with which TLS. Does no I/O. */
import { matchesPattern } from "../../../base/util/pattern.ts";
import { isPlainTcp, listsVirtualIp } from "../../../base/model/auto_address.ts";
import { listedNames, serverNames, tlsFilesOf } from "../../../base/model/origination.ts";
import { originatedBy } from "../../../base/model/rule_tls.ts";
import type { Service, ServicePort, ServiceTls } from "../../../base/model/service.ts";
import type { ClientTlsSettings } from "../../../base/model/settings.ts";
import { appliedToAnyCaller } from "../../../core/convert/analysis/applied_rules.ts";
import type { TrafficObject } from "../../../core/safety/resolve/needs.ts";
import { policiesOf, scoped } from "../../../core/safety/rule_policies.ts";
import { proxyVersionOf } from "../../health/proxied_targets.ts";
import { type CheckTarget, hostOfCheck, type ProxyVersion } from "../../health/target.ts";
import { type Delivered, onEachPort, type ServedEndpoint } from "./destination.ts";
import type { HandshakeFault } from "./report.ts";

export interface CalledEndpoint extends ServedEndpoint {
  readonly call: PingCall;
}

export interface PingCall {
  readonly host: string;
  /** Set if `host` is made up, because the service has only wildcards and no name was given. */
  readonly isGuess?: boolean;
  readonly proxyProtocol?: ProxyVersion | undefined;
  readonly tls?: Handshake | undefined;
}

export interface Handshake {
  /** Absent if the caller encrypts for itself. */
  readonly proxyNames?: NonNullable<CheckTarget["proxyNames"]>;
  /** The first that can be read here is used. Without one, the certificate is not verified. */
  readonly choices: readonly ClientTlsSettings[];
  /** The faults that callers may not see, as they may trust other CAs or verify less. */
  readonly doubtful: readonly HandshakeFault[];
  /** Whether the proxy presents a certificate. */
  readonly isMutual: boolean;
  /** Whether it is left out unless there is a request to send. */
  readonly needsPath: boolean;
}

export const SYSTEM_TRUST: ClientTlsSettings = { files: { kind: "files" } };

/** Replaces the `*` of a wildcard host. */
const GUESSED_LABEL = "pinnace-ping";

/** Returns the argument of `ping` as a host, if it is one of the service's. */
export function hostIn(query: string, { hosts }: Service): string | undefined {
  const host = query.toLowerCase().replace(/\.$/, "");
  const isOwn = hosts.some((one) => one !== "*" && matchesPattern(one.toLowerCase(), host));
  return isOwn && !host.startsWith("*") ? host : undefined;
}

/** Whether requests go to whichever name under a wildcard host the caller has asked for. */
export function leadsToCalledHost({ hosts, resolution }: Service): boolean {
  return ["NONE", "DYNAMIC_DNS"].includes(resolution) && hosts.some((one) => one.startsWith("*"));
}

/** Returns the served endpoints. If {@link leadsToCalledHost}, that host is the endpoint. */
export function endpointsFor(query: string, delivered: Delivered): readonly ServedEndpoint[] {
  const { service, endpoints, origins: [origin] } = delivered;
  const address = hostIn(query, service);
  if (endpoints.length > 0 || address === undefined || !leadsToCalledHost(service)) {
    return endpoints;
  }
  const endpoint = {
    address,
    ports: {},
    labels: {},
    network: "",
    locality: "",
    serviceAccount: "",
  };
  return onEachPort(endpoint, service)
    .map((one) => ({ ...one, origin: origin!, leavesMachine: false }));
}

export function callOf(endpoint: ServedEndpoint, delivered: Delivered, query: string): PingCall {
  const { address, servicePort } = endpoint;
  const { service, declared } = delivered;
  const known = knownHost(address, delivered, query);
  const wildcard = service.hosts.find((one) => one.startsWith("*."));
  const host = known ?? wildcard?.replace("*", GUESSED_LABEL) ?? address;
  const called = known ?? wildcard ?? service.hosts[0]!;
  const proxyProtocol = proxyVersionOf(
    { service, hosts: [called], port: servicePort.number, labels: endpoint.workload.labels },
    [...delivered.rules, ...delivered.wildcardRules ?? []],
  );
  const call = { host, isGuess: known === undefined && wildcard !== undefined, proxyProtocol };
  if (servicePort.protocol === "HTTPS") return { ...call, tls: callersHandshake(declared) };
  const rule = ruleOf(called, delivered);
  const tls = rule && originatedBy(rule.spec, servicePort.number);
  if (rule === undefined || tls === undefined) return call;
  const needsPath = sendsConnect(rule);
  return { ...call, tls: { ...proxysHandshake(tls, host, delivered), needsPath } };
}

/**
 * Whether a pod without DNS capture sends plaintext to a port that its proxy should encrypt. It gets
 * the host's real address from DNS, and a sidecar takes TCP only at the service's virtual IP.
 */
export function leaksWithoutCapture(
  host: string,
  port: ServicePort,
  delivered: Delivered,
): boolean {
  const { service } = delivered;
  const isGenerated = host.includes(".svc.") ||
    host.startsWith(`${service.name}.${service.namespace}.`);
  if (isGenerated || !isPlainTcp(port) || !listsVirtualIp(service)) return false;
  const rule = ruleOf(host, delivered);
  return rule !== undefined && originatedBy(rule.spec, port.number) !== undefined;
}

/** Whether the proxy sends a CONNECT request first, which `ping` does not. */
function sendsConnect({ spec }: TrafficObject): boolean {
  const { trafficPolicy } = spec as { trafficPolicy?: { tunnel?: object } };
  return Boolean(trafficPolicy?.tunnel);
}

/** Returns the call for a host that the backend's certificate names, in place of a guess. */
export function withCertifiedHost(
  { host: guess, tls, proxyProtocol }: PingCall,
  service: Service,
  names: readonly string[],
): PingCall | undefined {
  const [host] = names.flatMap((name) => hostIn(name.replace("*", GUESSED_LABEL), service) ?? []);
  if (host === undefined || tls === undefined) return undefined;
  if (tls.proxyNames === undefined) return { host, tls, proxyProtocol };
  // Names that the rule lists stay as they are.
  const replace = (name: string): string => name === guess ? host : name;
  const { sni = guess, subjectAltNames, isVerified } = tls.proxyNames;
  const proxyNames = {
    sni: replace(sni),
    subjectAltNames: subjectAltNames.map(replace),
    isVerified,
  };
  return { host, tls: { ...tls, proxyNames }, proxyProtocol };
}

/** Returns a name by which callers reach the address, unless only wildcards are known. */
function knownHost(
  address: string,
  { service, declared }: Delivered,
  query: string,
): string | undefined {
  // Without endpoints, each host leads to itself.
  if (service.endpoints.length === 0 && service.hosts.includes(address)) return address;
  const checked = declared?.healthCheck && hostOfCheck(declared.healthCheck);
  return [query, ...service.hosts, checked ?? "", address]
    .map((name) => hostIn(name, service))
    .find((host) => host !== undefined);
}

/** Returns the rule of the callers in the service's namespace, or else of any others. */
function ruleOf(host: string, { service, rules }: Delivered): TrafficObject | undefined {
  const forAllPods = rules
    .filter(({ kind, spec }) => kind === "DestinationRule" && !spec.workloadSelector)
    .map((rule) =>
      scoped({ ...policiesOf(rule.spec), rule }, rule.name, rule.spec.host?.toLowerCase() ?? "")
    );
  return appliedToAnyCaller(host.toLowerCase(), service, forAllPods)[0]?.rule;
}

/** Only the service's own file tells which CA its callers trust. */
function callersHandshake(declared: Service | undefined): Handshake {
  const [own = SYSTEM_TRUST] = [declared?.healthCheck?.tls ?? [], declaredFiles(declared)].flat();
  const faults = ["unknownCa", "wrongName", "invalidCertificate"] as const;
  return {
    choices: [own],
    doubtful: declared === undefined ? faults : [],
    isMutual: false,
    needsPath: true,
  };
}

/** The paths in a served rule are never opened, because a site may have chosen them. */
function proxysHandshake(
  tls: ServiceTls,
  host: string,
  delivered: Delivered,
): Omit<Handshake, "needsPath"> {
  const { service, declared } = delivered;
  const isVerified = !tls.insecureSkipVerify;
  const isMutual = tls.mode === "MUTUAL";
  const hasOwnCa = (tls.caCertificates ?? "system") !== "system" || usesSecret(tls);
  const own = [declaredFiles(declared), checkFiles(declared)].flat();
  const system = hasOwnCa && isVerified ? [] : [SYSTEM_TRUST];
  // Istio verifies no name if a rule has only `sni`.
  const verifiesName = tls.sni === undefined || listedNames(service, tls).length > 0;
  // The CA of the health check may be among the system's CAs of the proxies.
  const isTrustKnown = hasOwnCa || checkFiles(declared).length === 0;
  return {
    proxyNames: { ...serverNames(service, tls, host), isVerified },
    choices: hasOwnCa || isMutual ? [...own, ...system] : system,
    doubtful: [
      ...verifiesName ? [] : ["wrongName"] as const,
      ...isTrustKnown ? [] : ["unknownCa"] as const,
    ],
    isMutual,
  };
}

function declaredFiles(declared: Service | undefined): ClientTlsSettings[] {
  const tls = declared?.tls;
  return tls === undefined || usesSecret(tls) ? [] : [tlsFilesOf(tls)];
}

/** Leaves out the check's server name, because the proxy's counts. */
function checkFiles(declared: Service | undefined): ClientTlsSettings[] {
  const files = declared?.healthCheck?.tls?.files;
  const namesFile = files !== undefined && Object.keys(files).some((key) => key !== "kind");
  return namesFile ? [{ files }] : [];
}

function usesSecret({ credentialName, caCertCredentialName }: ServiceTls): boolean {
  return (credentialName ?? caCertCredentialName) !== undefined;
}
