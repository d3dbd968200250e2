/** Defaults that both the flags and the implementation of `init` need. */

export const CONFIG_FILE = "pinnace.yaml";

/** The TLS folder, relative to the configuration. */
export const TLS_FOLDER = "tls";

export const TRUST_DOMAIN = "pinnace.local";

/** The namespace of the chart's release. */
export const RECEIVER_NAMESPACE = "pinnace";

export const RECEIVE_PORT = 9901;
export const XDS_PORT = 15012;

/** Differs from the default admin port, which an edge on the same machine uses. */
export const RECEIVER_ADMIN_PORT = 15114;

/** The kinds that `services` generates. */
export const EDGE_KINDS: readonly string[] = ["ServiceEntry", "VirtualService", "DestinationRule"];
