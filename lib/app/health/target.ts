/** Derives from a service the addresses to check, and the request for each. */
import { formatHostPort } from "../../base/util/host_port.ts";
import { checkedPortOf, isMysql, isUntyped } from "../../base/model/checked_port.ts";
import { machinesHost } from "../../base/model/cluster_move.ts";
import { type HealthCheck, isCheckable } from "../../base/model/health_check.ts";
import { listedNames, type ServerNames, serverNames } from "../../base/model/origination.ts";
import { dialledPort } from "../../base/model/port_tls.ts";
import type { Endpoint, Service, ServiceTls } from "../../base/model/service.ts";
import { contentHash } from "../../base/wire/hash.ts";
import { originatedOn } from "../../base/wire/traffic_policy.ts";
import { drainedEndpoints } from "../../core/convert/drain.ts";

export type ProxyVersion = "V1" | "V2";

/** The facts by which a DestinationRule applies to the calls of one endpoint. */
export interface ServiceCall {
  readonly service: Pick<Service, "name" | "namespace" | "exportTo" | "subjectAltNames">;
  /** The hosts that lead to the endpoint. */
  readonly hosts: readonly string[];
  /** The number of the service's port. */
  readonly port: number;
  /** The labels of the endpoint. */
  readonly labels: Endpoint["labels"];
}

/** The names that a proxy sends and verifies. */
export interface ProxyNames extends ServerNames {
  readonly isVerified: boolean;
  /** Set if the certificate needs only a trusted CA. */
  readonly acceptsAnyName?: true;
}

/** One check of one address. */
export interface CheckTarget {
  /** Equal for equal checks of the same address and port. It is stable across restarts. */
  readonly key: string;
  /** An IP address or a DNS name. */
  readonly address: string;
  readonly port: number;
  readonly check: HealthCheck;
  /** The default Host header and TLS server name. Absent for a plain TCP check. */
  readonly host?: string;
  /** The service's `subjectAltNames`, if the check uses TLS and there are any. */
  readonly subjectAltNames?: readonly string[];
  /** The names that a proxy uses if it encrypts on the port. They replace the defaults above. */
  readonly proxyNames?: ProxyNames;
  /** Set if the check's TLS is that of a rule beside the service. See `proxied_targets.ts`. */
  readonly followsRule?: true;
  /** Set for a plain TCP check of a port that the file gives to MySQL, or to no protocol. */
  readonly mysql?: "declared" | "possible";
  /** Absent for a port that callers do not use. It is no part of the key. */
  readonly call?: ServiceCall;
  /** Set if the connection starts with a PROXY header. See `proxied_targets.ts`. */
  readonly proxyProtocol?: ProxyVersion | undefined;
}

/** A target and the endpoint that it decides on. */
export interface CheckedEndpoint {
  readonly target: CheckTarget;
  /** The index in `endpoints`. Absent if the service has none and is reached at its hosts. */
  readonly index?: number;
  /** Set if `drain` takes it out of service, provided that the other endpoints are healthy. */
  readonly isDrained?: true;
}

/** Returns the checks of a service. Unix sockets and endpoints without an address have none. */
export function checkedEndpoints(service: Service): readonly CheckedEndpoint[] {
  const { healthCheck: check, endpoints, hosts } = service;
  if (check === undefined) return [];
  const names = hosts.filter((host) => !host.startsWith("*"));
  if (endpoints.length === 0 && service.workloadSelector === undefined) {
    return names.map((address) => ({
      target: targetOf(service, check, { address, ports: {}, labels: {} }, address),
    }));
  }
  const drained = drainedEndpoints(service);
  return endpoints.flatMap((endpoint, index): CheckedEndpoint[] => {
    if (!isCheckable(endpoint)) return [];
    const target = targetOf(service, check, endpoint, names[0] ?? endpoint.address);
    return [{ target, index, ...(drained.has(endpoint) && { isDrained: true }) }];
  });
}

/** Returns the `host:port` of a target's key. */
export function addressOfKey(key: string): string {
  return key.split(" ", 1)[0]!;
}

/** Whether two keys differ at most in their timing. */
export function isSameRequest(key: string, other: string): boolean {
  const withoutTiming = (text: string) => text.replace(/ \S+/, "");
  return withoutTiming(key) === withoutTiming(other);
}

/** Returns the check's `host` without a port or brackets. */
export function hostOfCheck({ host }: HealthCheck): string | undefined {
  return host?.replace(/:\d+$/, "").replace(/^\[|\]$/g, "");
}

/** Returns the check of one endpoint. `host` is the name that callers use. */
export function targetOf(
  service: Service,
  check: HealthCheck,
  { address, ports: overrides, labels }: Pick<Endpoint, "address" | "ports" | "labels">,
  host: string,
): CheckTarget {
  const { name, namespace, exportTo, subjectAltNames } = service;
  const checked = checkedPortOf(check, service, overrides);
  const { number: port } = checked;
  // A check may name the number that an endpoint has for a port of the service.
  const named = checked.declared ??
    service.ports.find((one) => one.protocol !== "UDP" && dialledPort(one, overrides) === port);
  const { tls, interval, timeout, unhealthyAfter, healthyAfter } = check;
  const names = {
    ...(check.kind === "tcp" && tls === undefined ? {} : { host }),
    ...(tls === undefined || subjectAltNames.length === 0 ? {} : { subjectAltNames }),
  };
  const proxyTls = tls && named && originatedOn(service, named);
  // For a wildcard, a proxy takes the name from the request.
  const called = service.hosts.includes(host) ? host : hostOfCheck(check) ?? service.hosts[0]!;
  const proxyNames = proxyTls && {
    ...serverNames(service, proxyTls, called),
    isVerified: !proxyTls.insecureSkipVerify,
    ...(service.tls === undefined && nameCheckOf(service, proxyTls, check)),
  };
  const hosts = hostsLeadingTo(address, service);
  const call = named &&
    { service: { name, namespace, exportTo, subjectAltNames }, hosts, port: named.number, labels };
  const options = [check.host, check.status, check.headers];
  const key = [
    formatHostPort(address, port),
    `${interval}/${timeout}/${unhealthyAfter}/${healthyAfter}`,
    check.kind === "http" && check.http2 ? "http2" : check.kind,
    ...(check.kind === "tcp" ? [] : [check.kind === "http" ? check.path : check.service]),
    ...Object.values(names),
    ...(tls === undefined ? [] : [JSON.stringify(tls)]),
    ...(proxyNames === undefined ? [] : [JSON.stringify(proxyNames)]),
    ...(options.some(Boolean) ? [contentHash([JSON.stringify(options)])] : []),
  ].join(" ");
  const target = {
    key,
    address,
    port,
    check,
    ...names,
    ...(proxyNames && { proxyNames }),
    ...(call && { call }),
  };
  if (check.kind !== "tcp" || tls !== undefined) return target;
  if (isMysql(checked)) return { ...target, mysql: "declared" };
  return isUntyped(checked) ? { ...target, mysql: "possible" } : target;
}

/**
 * Unless names are listed, a written policy makes Istio verify only the host of an HTTP request, and
 * not even that if it has `sni`. A check must not withdraw an endpoint that proxies accept.
 */
export function nameCheckOf(
  service: Pick<Service, "subjectAltNames">,
  tls: ServiceTls,
  { kind }: HealthCheck,
): Pick<ProxyNames, "acceptsAnyName"> {
  const isUnverified = listedNames(service, tls).length === 0 &&
    (kind === "tcp" || tls.sni !== undefined);
  return isUnverified ? { acceptsAnyName: true } : {};
}

function hostsLeadingTo(address: string, service: Service): readonly string[] {
  const { hosts, endpoints, toCluster } = service;
  if (toCluster !== undefined) return [machinesHost(hosts[0]!)];
  return endpoints.length === 0 && hosts.includes(address) ? [address] : hosts;
}
