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

/** Parses a listener's `:port`, which stands for all interfaces. The host is then empty. */
export function parseWildcard(text: string): HostPort | undefined {
  const parsed = text.startsWith(":") ? parseHostPort(`any${text}`) : undefined;
  return parsed && { host: "", port: parsed.port };
}

const XDS_PORT = 15010;

const USUAL_PORTS: ReadonlyMap<unknown, number> = new Map([
  ["sinks", 9901],
  ["receive", 9901],
  ["admin", 15014],
]);

/** Returns the port for examples of an address under a top-level key of the configuration. */
export function usualPort(key?: unknown): number {
  return USUAL_PORTS.get(key) ?? XDS_PORT;
}

export function addressHint(port: number): string {
  return `use host:port, such as 127.0.0.1:${port} or [::1]:${port}`;
}

export const ADDRESS_HINT: string = addressHint(XDS_PORT);

/** Returns the hint for a port without a host. */
export function portAdvice(port: number | string): string {
  const address = `127.0.0.1:${port}`;
  return parseHostPort(address) === undefined ? ADDRESS_HINT : `add the host: write ${address}`;
}

/** Explains why `text` is not an address. Only the hint quotes parts of it, or has `port`. */
export function explainAddress(
  text: string,
  port: number = XDS_PORT,
): { readonly cause?: string; readonly hint: string } {
  const [, scheme, rest = ""] = /^([a-z][a-z0-9+.-]*):\/\/\/?(.*?)\/?$/is.exec(text) ?? [];
  if (scheme?.toLowerCase() === "unix") {
    return { cause: "Unix sockets are not supported", hint: addressHint(port) };
  }
  if (scheme !== undefined) {
    const hint = parseHostPort(rest) ? `write ${quoted(rest)}` : addressHint(port);
    const tls = /^(?:https|grpcs|tls)$/i.test(scheme) ? ", and set `tls`" : "";
    return { cause: "it must not have a scheme", hint: hint + tls };
  }
  if (/^:?\d+$/.test(text)) {
    return { cause: "it has no host", hint: portAdvice(text.replace(":", "")) };
  }
  if (/^(?:[\w.-]+|\[[\da-f:.]+\]):?$/i.test(text)) {
    const example = quoted(`${text.replace(/:$/, "")}:${port}`);
    return { cause: "it has no port", hint: `add the port, as in ${example}` };
  }
  if (/^[\da-f]*:[\da-f]*:[\da-f:.]*$/i.test(text) && /::|(?:.*:){7}/.test(text)) {
    const hint = `put the host in brackets and quote the address, as in "[::1]:${port}"`;
    return { cause: "an IPv6 host needs brackets", hint };
  }
  if (Number(/:(\d+)$/.exec(text)?.[1]) > 65535) {
    return { cause: "the port is above 65535", hint: addressHint(port) };
  }
  const [, address = ""] = /^([^/]*)\//.exec(text) ?? [];
  if (parseHostPort(address) === undefined) return { hint: addressHint(port) };
  return { cause: "it must not have a path", hint: `write ${quoted(address)}` };
}

/** YAML needs quotes around an IPv6 address. */
function quoted(address: string): string {
  return address.startsWith("[") ? `"${address}"` : address;
}
