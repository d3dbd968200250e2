/** The types of a forward proxy's URL. */

export const PROXY_SCHEMES = ["http", "https", "socks5", "socks5h"] as const;

/** A parsed proxy URL. */
export interface ProxyServer {
  readonly scheme: typeof PROXY_SCHEMES[number];
  /** A name or an IP address; IPv6 without brackets. */
  readonly host: string;
  readonly port: number;
  readonly credentials?: { readonly user: string; readonly password: string };
}
