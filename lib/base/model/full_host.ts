/** Reads the hosts of traffic rules, and expands short names. */
import type { DefaultSettings } from "./settings.ts";

/** Returns the suffix that completes short hosts, such as `svc.cluster.local`. */
export function shortHostDomain({ domain, clusterDomain }: DefaultSettings): string {
  return clusterDomain === undefined ? domain : `svc.${clusterDomain}`;
}

/**
 * Whether Istio takes the host for a service in the rule's namespace: it has no dot, and is neither
 * `*` nor an IPv6 address.
 */
export function isShortHost(host: string): boolean {
  return host !== "" && host !== "*" && !/[.:]/.test(host);
}

/** Returns the fully qualified host in lower case. */
export function fullHost(host: string, namespace: string, domain: string): string {
  return (isShortHost(host) ? `${host}.${namespace}.${domain}` : host).toLowerCase();
}

/** Returns a host in lower case and without a trailing dot, as DNS and proxies compare it. */
export function bareHost(host: string): string {
  return (host.endsWith(".") ? host.slice(0, -1) : host).toLowerCase();
}

/** Returns the {@link bareHost}s of a DestinationRule or VirtualService. The spec may be invalid. */
export function hostsOfRuleSpec(
  spec: { readonly host?: unknown; readonly hosts?: unknown },
): string[] {
  const hosts = spec.hosts ?? [spec.host ?? ""];
  return Array.isArray(hosts) ? hosts.map((one) => bareHost(String(one))) : [];
}
