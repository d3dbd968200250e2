/** Expands short host names in traffic rules. */

/**
 * Returns the fully qualified host in lower case. As in Istio, a host without a dot names a service
 * in `namespace`.
 */
export function fullHost(host: string, namespace: string, domain: string): string {
  const lower = host.toLowerCase();
  return lower.includes(".") || lower === "*" ? lower : `${lower}.${namespace}.${domain}`;
}
