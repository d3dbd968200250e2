/**
 * Minimal Envoy bootstraps that contain only the node identity and the control plane address.
 *
 * @module
 */
export type JsonObject = Readonly<Record<string, unknown>>;

/** The identity of an Envoy node. */
export interface EnvoyNode {
  /** Defaults to `sidecar-1`. */
  readonly id?: string;
  /** Defaults to `interop`. */
  readonly cluster?: string;
  readonly metadata?: JsonObject;
  /** `region/zone/subzone`. */
  readonly locality?: string;
  /**
   * Whether to send the node only in a stream's first request. By default Envoy sends it in every
   * request.
   */
  readonly nodeOnce?: boolean;
}

/** Credentials for the connection to the control plane. */
interface Credentials {
  /** A CommonTlsContext. If absent, the connection is plaintext. */
  readonly tls?: JsonObject;
  /** Sent as a bearer token. */
  readonly token?: string;
}

/** Returns the bootstrap of an Envoy that gets its whole configuration from `ads` (`host:port`). */
export function bootstrapFor(
  options: EnvoyNode & Credentials & { readonly ads: string; readonly delta: boolean },
): JsonObject {
  const { tls, token } = options;
  const bearer = token &&
    { initial_metadata: [{ key: "authorization", value: `Bearer ${token}` }] };
  return {
    node: nodeOf(options),
    dynamic_resources: {
      ads_config: {
        api_type: options.delta ? "DELTA_GRPC" : "GRPC",
        transport_api_version: "V3",
        set_node_on_first_message_only: options.nodeOnce ?? false,
        grpc_services: [{ envoy_grpc: { cluster_name: "pinnace" }, ...bearer }],
      },
      cds_config: { ads: {}, resource_api_version: "V3" },
      lds_config: { ads: {}, resource_api_version: "V3" },
    },
    static_resources: { clusters: [{ ...controlPlane(options.ads), ...(tls && secured(tls)) }] },
  };
}

/** Returns the `node` field of a bootstrap. */
export function nodeOf({ id, cluster, metadata, locality }: EnvoyNode): JsonObject {
  const [region = "", zone = "", sub_zone = ""] = (locality ?? "").split("/");
  return {
    id: id ?? "sidecar-1",
    cluster: cluster ?? "interop",
    ...(metadata === undefined ? {} : { metadata }),
    ...(locality === undefined ? {} : { locality: { region, zone, sub_zone } }),
  };
}

function secured(common_tls_context: JsonObject): JsonObject {
  const type = "type.googleapis.com/envoy.extensions.transport_sockets.tls.v3.UpstreamTlsContext";
  const typed_config = { "@type": type, common_tls_context };
  return { connect_timeout: "10s", transport_socket: { name: "tls", typed_config } };
}

/** Returns the static cluster `pinnace`, for a gRPC server at `host:port`. */
export function controlPlane(address: string): JsonObject {
  const { hostname, port } = new URL(`http://${address}`);
  const socket_address = { address: hostname, port_value: Number(port) };
  return {
    name: "pinnace",
    type: "STATIC",
    connect_timeout: "1s",
    typed_extension_protocol_options: {
      "envoy.extensions.upstreams.http.v3.HttpProtocolOptions": {
        "@type": "type.googleapis.com/envoy.extensions.upstreams.http.v3.HttpProtocolOptions",
        explicit_http_config: { http2_protocol_options: {} },
      },
    },
    load_assignment: {
      cluster_name: "pinnace",
      endpoints: [{ lb_endpoints: [{ endpoint: { address: { socket_address } } }] }],
    },
  };
}
