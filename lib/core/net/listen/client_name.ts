/** Decides which connections belong to one client. The name appears in the log. */
import ipaddr from "ipaddr.js";

/**
 * Names a client that has not authenticated. An IPv6 host usually controls a whole /64, so that
 * prefix is one client. A dual-stack port reports IPv4 peers as IPv4-mapped addresses.
 */
export function clientOfAddress(address: string): string {
  if (!address.includes(":")) return address;
  const [unzoned = ""] = address.split("%");
  if (!ipaddr.IPv6.isValid(unzoned)) return address;
  const ip = ipaddr.process(unzoned);
  if (!(ip instanceof ipaddr.IPv6) || ip.range() === "loopback") return ip.toString();
  return `${new ipaddr.IPv6([...ip.parts.slice(0, 4), 0, 0, 0, 0]).toRFC5952String()}/64`;
}

/** Names a client by its verified certificate. Returns undefined if that has no names. */
export function clientOfCertificate(
  names: { readonly uris: readonly string[]; readonly dnsNames: readonly string[] } | undefined,
): string | undefined {
  return names?.uris[0] ?? names?.dnsNames[0];
}
