/** Parses the `host:port` addresses of listeners and sinks. */

export interface HostPort {
  /** A DNS name or an IP address; IPv6 without brackets. */
  readonly host: string;
  readonly port: number;
}

/**
 * Parses `host:port`, with an IPv6 host in brackets. Returns undefined if `text` is invalid. Port 0
 * is accepted, because a listener uses it to pick a free port.
 */
export function parseHostPort(text: string): HostPort | undefined {
  const match = /^(?:\[([0-9A-Fa-f:.]+(?:%[\w.-]+)?)\]|([^\s:[\]/@]+)):(\d{1,5})$/.exec(text);
  if (match === null) return undefined;
  const port = Number(match[3]);
  return port > 65535 ? undefined : { host: (match[1] ?? match[2])!, port };
}
