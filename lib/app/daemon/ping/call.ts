/** Decides for `ping --path` which host an endpoint is called as, and with which TLS. Does no I/O. */
import { matchesPattern } from "../../../base/util/pattern.ts";
import { namespaceOf } from "../../../base/model/resource.ts";
import { listedNames, serverNames, tlsFilesOf } from "../../../base/model/origination.ts";
import { originatedBy } from "../../../base/model/rule_tls.ts";
import type { Service, ServiceTls } from "../../../base/model/service.ts";
import type { ClientTlsSettings } from "../../../base/model/settings.ts";
import type { TrafficObject } from "../../../core/safety/resolve/needs.ts";
import type { CheckTarget } from "../../health/target.ts";
import type { Delivered, ServedEndpoint } from "./destination.ts";

export interface CalledEndpoint extends ServedEndpoint {
  readonly call: PingCall;
}

export interface PingCall {
  readonly host: string;
  readonly tls?: Handshake | undefined;
}

export interface Handshake {
  /** Absent if the caller encrypts for itself. */
  readonly proxyNames?: NonNullable<CheckTarget["proxyNames"]>;
  /** The first that can be read here is used. Without one, the certificate is not verified. */
  readonly choices: readonly ClientTlsSettings[];
  /** Whether callers refuse a certificate that `choices` refuse. */
  readonly isStrict: boolean;
  /** Whether the proxy presents a certificate. */
  readonly isMutual: boolean;
}

export const SYSTEM_TRUST: ClientTlsSettings = { files: { kind: "files" } };

/** Returns the argument of `ping` as a host, if it is one of the service's. */
export function hostIn(query: string, { hosts }: Service): string | undefined {
  const host = query.toLowerCase().replace(/\.$/, "");
  const isOwn = hosts.some((one) => one !== "*" && matchesPattern(one.toLowerCase(), host));
  return isOwn && !host.startsWith("*") ? host : undefined;
}

export function callOf(endpoint: ServedEndpoint, delivered: Delivered, query: string): PingCall {
  const { address, servicePort } = endpoint;
  const { service, declared } = delivered;
  const named = hostIn(query, service) ?? service.hosts.find((one) => !one.startsWith("*"));
  // Without endpoints, each host leads to itself.
  const isOwnHost = service.endpoints.length === 0 && service.hosts.includes(address);
  const host = isOwnHost ? address : named ?? address;
  if (servicePort.protocol === "HTTPS") return { host, tls: callersHandshake(declared) };
  const rule = ruleOf(isOwnHost ? address : named ?? service.hosts[0]!, delivered);
  const tls = rule && originatedBy(rule.spec, servicePort.number);
  return { host, tls: tls && proxysHandshake(tls, host, delivered) };
}

/** Returns the most specific DestinationRule for all callers, preferring the service's namespace. */
function ruleOf(host: string, { service, rules }: Delivered): TrafficObject | undefined {
  const matching = rules
    .filter(({ kind, spec }) => kind === "DestinationRule" && !spec.workloadSelector)
    .filter(({ spec }) => matchesPattern(spec.host?.toLowerCase() ?? "", host.toLowerCase()))
    .sort((a, b) => b.spec.host!.replace("*", "").length - a.spec.host!.replace("*", "").length);
  return matching.find(({ name }) => namespaceOf(name) === service.namespace) ?? matching[0];
}

/** Only the service's own file tells which CA its callers trust. */
function callersHandshake(declared: Service | undefined): Handshake {
  const [own = SYSTEM_TRUST] = [declared?.healthCheck?.tls ?? [], declaredFiles(declared)].flat();
  return { choices: [own], isStrict: declared !== undefined, isMutual: false };
}

/** The paths in a served rule are never opened, because a site may have chosen them. */
function proxysHandshake(tls: ServiceTls, host: string, delivered: Delivered): Handshake {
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
    isStrict: verifiesName && isTrustKnown,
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
