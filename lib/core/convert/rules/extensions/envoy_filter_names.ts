/** Maps deprecated Envoy filter names to their canonical names. */

/** The network filter that handles HTTP. It is the only filter that can have a `subFilter`. */
export const HTTP_CONNECTION_MANAGER = "envoy.filters.network.http_connection_manager";

/** The deprecated name of {@link HTTP_CONNECTION_MANAGER}. */
export const DEPRECATED_HTTP_CONNECTION_MANAGER = "envoy.http_connection_manager";

const HTTP_NAMES = [
  "buffer",
  "cors",
  "csrf",
  "fault",
  "grpc_http1_bridge",
  "grpc_json_transcoder",
  "grpc_web",
  "gzip",
  "health_check",
  "ip_tagging",
  "lua",
  "router",
  "squash",
];

const LISTENER_NAMES = [
  "http_inspector",
  "original_dst",
  "original_src",
  "proxy_protocol",
  "tls_inspector",
];

const NETWORK_NAMES = [
  "client_ssl_auth",
  "http_connection_manager",
  "mongo_proxy",
  "ratelimit",
  "redis_proxy",
  "tcp_proxy",
];

const CANONICAL_NAMES: ReadonlyMap<string, string> = new Map([
  ...HTTP_NAMES.map((name) => [`envoy.${name}`, `envoy.filters.http.${name}`] as const),
  ["envoy.http_dynamo_filter", "envoy.filters.http.dynamo"],
  ["envoy.rate_limit", "envoy.filters.http.ratelimit"],
  // Ambiguous: the HTTP filter and the network filter shared this name.
  ["envoy.ext_authz", "envoy.filters.http.ext_authz or envoy.filters.network.ext_authz"],
  ...LISTENER_NAMES.map((name) =>
    [`envoy.listener.${name}`, `envoy.filters.listener.${name}`] as const
  ),
  ...NETWORK_NAMES.map((name) => [`envoy.${name}`, `envoy.filters.network.${name}`] as const),
]);

/** Returns the canonical name for a deprecated filter name, or undefined for any other name. */
export function canonicalFilterName(name: string): string | undefined {
  return CANONICAL_NAMES.get(name);
}
