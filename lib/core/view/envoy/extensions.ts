/** The Envoy extensions that generated resources use. */
import {
  type ConfigSource,
  corsCodec,
  type DnsCacheConfig,
  filterConfigCodec,
  filterStateSetterCodec,
  grpcWebCodec,
  type HttpConnectionManager,
  httpConnectionManagerCodec,
  httpFaultCodec,
  type HttpFilter,
  httpForwardProxyCodec,
  httpInspectorCodec,
  type NamedExtension,
  originalDstCodec,
  type Partially,
  routerCodec,
  sniForwardProxyCodec,
  type TcpProxy,
  tcpProxyCodec,
  tlsInspectorCodec,
  type VirtualHost,
} from "../../../base/wire/messages.ts";
import { FAULT_FILTER } from "../shared/faults.ts";
import { CORS_FILTER } from "./per_filter_config.ts";

/** The dynamic forward proxy's DNS cache. Envoy requires the same config wherever it is used. */
export const DNS_CACHE: Partially<DnsCacheConfig> = {
  name: "dynamic_dns",
  dnsLookupFamily: "V4_PREFERRED",
};

/**
 * Fetches resources over the same ADS stream. There is no initial fetch timeout, so Envoy keeps its
 * previous config until they arrive.
 */
export const ADS: Partially<ConfigSource> = {
  ads: {},
  resourceApiVersion: "V3",
  initialFetchTimeout: { seconds: 0 },
};

/** The terminal HTTP filter, which forwards requests according to their routes. */
export const ROUTER: NamedExtension = {
  name: "envoy.filters.http.router",
  typedConfig: routerCodec.pack({}),
};

/** HTTP filter that translates gRPC-Web to gRPC. */
export const GRPC_WEB: NamedExtension = {
  name: "envoy.filters.http.grpc_web",
  typedConfig: grpcWebCodec.pack({}),
};

/** HTTP filter that applies the CORS policies of routes. */
export const CORS: NamedExtension = { name: CORS_FILTER, typedConfig: corsCodec.pack({}) };

/** HTTP filter that injects the faults configured on routes. */
export const FAULT: NamedExtension = { name: FAULT_FILTER, typedConfig: httpFaultCodec.pack({}) };

/** Returns the HTTP filter that resolves request hosts for clusters that use {@link DNS_CACHE}. */
export function httpForwardProxy(): NamedExtension {
  return {
    name: "envoy.filters.http.dynamic_forward_proxy",
    typedConfig: httpForwardProxyCodec.pack({ dnsCacheConfig: DNS_CACHE }),
  };
}

const SET_FILTER_STATE = "envoy.filters.http.set_filter_state";

/** HTTP filter that lets virtual hosts set a {@link forwardPort}. An Envoy without it skips it. */
export const FORWARD_PORT: Partially<HttpFilter> = {
  name: SET_FILTER_STATE,
  typedConfig: filterStateSetterCodec.pack({}),
  isOptional: true,
};

/**
 * Returns a virtual host's config for {@link FORWARD_PORT}, which sets the port that
 * {@link httpForwardProxy} uses for requests without one. An Envoy that does not support this
 * filter config on virtual hosts ignores it.
 */
export function forwardPort(
  port: number,
): NonNullable<Partially<VirtualHost>["typedPerFilterConfig"]> {
  const config = filterStateSetterCodec.pack({
    onRequestHeaders: [{
      objectKey: "envoy.upstream.dynamic_port",
      formatString: { textFormatSource: { inlineString: String(port) } },
    }],
  });
  return { [SET_FILTER_STATE]: filterConfigCodec.pack({ config, isOptional: true }) };
}

/** Listener filter that recovers the original destination of a redirected connection. */
export const ORIGINAL_DST: NamedExtension = {
  name: "envoy.filters.listener.original_dst",
  typedConfig: originalDstCodec.pack({}),
};

/** Listener filter that detects TLS and reads the SNI name. */
export const TLS_INSPECTOR: NamedExtension = {
  name: "envoy.filters.listener.tls_inspector",
  typedConfig: tlsInspectorCodec.pack({}),
};

/** Listener filter that detects plaintext HTTP. */
export const HTTP_INSPECTOR: NamedExtension = {
  name: "envoy.filters.listener.http_inspector",
  typedConfig: httpInspectorCodec.pack({}),
};

/** The protocols that {@link HTTP_INSPECTOR} reports and the connection manager accepts. */
export const ROUTED_HTTP: readonly string[] = ["http/1.1", "h2c"];

/** The application protocols that {@link HTTP_INSPECTOR} reports. */
export const PLAIN_HTTP: readonly string[] = ["http/1.0", ...ROUTED_HTTP];

/** Returns the HTTP connection manager network filter. */
export function httpConnectionManager(message: Partially<HttpConnectionManager>): NamedExtension {
  return {
    name: "envoy.filters.network.http_connection_manager",
    typedConfig: httpConnectionManagerCodec.pack(message),
  };
}

/** Returns the TCP proxy network filter. */
export function tcpProxy(message: Partially<TcpProxy>): NamedExtension {
  return { name: "envoy.filters.network.tcp_proxy", typedConfig: tcpProxyCodec.pack(message) };
}

/** Returns the network filter that resolves a TLS client's SNI name. */
export function sniForwardProxy(port: number): NamedExtension {
  return {
    name: "envoy.filters.network.sni_dynamic_forward_proxy",
    typedConfig: sniForwardProxyCodec.pack({ dnsCacheConfig: DNS_CACHE, portValue: port }),
  };
}
