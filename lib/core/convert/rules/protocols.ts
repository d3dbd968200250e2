/** Parses and classifies port protocols as Istio does. */

/** Keyed by lowercase name. */
const PROTOCOLS: ReadonlyMap<string, { http?: true; tcp?: true; tls?: true }> = new Map([
  ["grpc", { http: true }],
  ["grpc-web", { http: true }],
  ["http", { http: true }],
  ["http2", { http: true }],
  ["http_proxy", { http: true }],
  ["https", { tcp: true, tls: true }],
  ["mongo", { tcp: true }],
  ["mysql", { tcp: true }],
  ["redis", { tcp: true }],
  ["tcp", { tcp: true }],
  ["tls", { tcp: true, tls: true }],
  ["udp", {}],
]);

/** The supported protocols, formatted for messages. */
export const PROTOCOL_NAMES =
  "HTTP, HTTPS, HTTP2, GRPC, GRPC-WEB, HTTP_PROXY, TCP, TLS, MONGO, MYSQL, REDIS, UDP";

/** Returns the protocol in lowercase, or undefined if it is empty or unknown to Istio. */
export function parseProtocol(protocol: string): string | undefined {
  // Go lowercases U+0130 to a plain "i"; JavaScript adds a combining dot.
  const name = protocol.replaceAll("\u0130", "i").toLowerCase();
  return PROTOCOLS.has(name) ? name : undefined;
}

/** Whether this is an HTTP protocol other than HTTPS, so requests carry a readable host. */
export function isHttp(protocol: string): boolean {
  return PROTOCOLS.get(parseProtocol(protocol) ?? "")?.http === true;
}

/** Whether Istio classifies this as TCP. Includes TLS and HTTPS, but no other HTTP protocols. */
export function isTcp(protocol: string): boolean {
  return PROTOCOLS.get(parseProtocol(protocol) ?? "")?.tcp === true;
}

/** Whether connections start with a TLS handshake, which carries the host name as SNI. */
export function isTls(protocol: string): boolean {
  return PROTOCOLS.get(parseProtocol(protocol) ?? "")?.tls === true;
}
