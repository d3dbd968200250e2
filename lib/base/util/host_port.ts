/** Formats `host:port` addresses for display and dialling. */

/** Returns `host:port`, with brackets around an IPv6 host. */
export function formatHostPort(host: string, port: number): string {
  return host.includes(":") ? `[${host}]:${port}` : `${host}:${port}`;
}

/** Undoes the form `::ffff:192.0.2.1`, in which a dual-stack listener reports an IPv4 peer. */
export function unmapAddress(address: string): string {
  return address.replace(/^::ffff:(?=\d+\.)/i, "");
}
