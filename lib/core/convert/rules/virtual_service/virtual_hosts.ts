/** Validates VirtualService hosts, which may be wildcards. */
import { utf8Length } from "../../../../base/wire/utf8.ts";
import { isWildcardDomain } from "../names.ts";

/**
 * Whether a host is valid in a VirtualService bound only to Gateways. `sni` also allows the SNI
 * names that Istio generates for services, such as `outbound_.80_._.api.example.com`.
 */
export function isGatewayHost(host: string, { sni }: { readonly sni: boolean }): boolean {
  if (!sni || !host.startsWith("outbound_")) return isWildcardDomain(host);
  if (utf8Length(host) > 255) return false;
  const parts = host.split("_");
  return parts.length >= 4 && /[0-9]/.test(parts[1]!) && /[a-zA-Z]/.test(parts[3]!);
}
