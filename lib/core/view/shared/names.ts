/** Cluster names and protocol classes shared by all kinds of client. */
import type { ServicePort } from "../../../base/model/service.ts";

/**
 * Returns `outbound|PORT|SUBSET|HOST`, the name of a cluster and of its load assignment. SUBSET is
 * empty for the cluster of all endpoints.
 */
export function clusterName(host: string, port: number, subset = ""): string {
  return `outbound|${port}|${subset}|${host}`;
}

/** The level at which a proxy handles a port's traffic. UDP is not served. */
export type ProtocolClass = "http" | "tls" | "tcp" | "udp";

const CLASSES: Readonly<Record<string, ProtocolClass>> = {
  "HTTP": "http",
  "HTTP2": "http",
  "GRPC": "http",
  "GRPC-WEB": "http",
  "HTTP_PROXY": "http",
  "TLS": "tls",
  "HTTPS": "tls",
  "UDP": "udp",
};

/** Classifies a port's protocol. Unknown protocols are treated as TCP. */
export function protocolClass({ protocol }: ServicePort): ProtocolClass {
  return Object.hasOwn(CLASSES, protocol) ? CLASSES[protocol]! : "tcp";
}

/**
 * Whether a manifest or a remote entry left the protocol unset. As in Istio, such a port follows
 * HTTP routes for connections that turn out to be HTTP, and TCP routes for the rest.
 */
export function detectsProtocol({ protocol }: ServicePort): boolean {
  return protocol === "";
}

/** Whether HTTP routes apply to the port. */
export function mayCarryHttp(port: ServicePort): boolean {
  return protocolClass(port) === "http" || detectsProtocol(port);
}

/** Whether the port's endpoints speak HTTP/2. */
export function speaksHttp2({ protocol }: ServicePort): boolean {
  return protocol === "HTTP2" || protocol === "GRPC" || protocol === "GRPC-WEB";
}
