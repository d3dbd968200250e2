/** The network address in a URL. */

const DEFAULT_PORTS: Readonly<Record<string, number>> = {
  "https:": 443,
  "socks5:": 1080,
  "socks5h:": 1080,
};

/** Returns the host (IPv6 without brackets) and the explicit or default port. */
export function urlAddress(
  { hostname, port, protocol }: URL,
): { readonly host: string; readonly port: number } {
  return {
    host: hostname.replace(/^\[|\]$/g, ""),
    port: Number(port || (DEFAULT_PORTS[protocol] ?? 80)),
  };
}
