/**
 * Starts the xdsload load generator.
 *
 * @module
 */
import type { Process } from "../tests/interop/lib/process.ts";
import { start } from "./programs.ts";

/** The clients and the number of services that they request. */
export interface Load {
  readonly services: number;
  /** Each stream has its own connection. */
  readonly streams: number;
  readonly mode: "sotw" | "delta" | "mcp" | "mcp-incremental" | "tcp";
  /**
   * If set, clients use this user agent and request the endpoints of every service by name.
   * Otherwise they request ServiceEntries.
   */
  readonly agent?: "envoy" | "gRPC Go";
  /** With `agent`, each client requests its own random choice of this many services. */
  readonly pick?: number | undefined;
  /** If set, connections use mutual TLS, and each client has its own certificate. */
  readonly tls?: TlsFolders | undefined;
  /** Whether clients connect at once, each from its own address. Default: in turn, from one. */
  readonly atOnce?: boolean;
}

/** The folders that `pinnace certs` wrote for a CA and for the server. */
export interface TlsFolders {
  readonly ca: string;
  readonly server: string;
}

const CLUSTER_NAME = "outbound|9090||svc-%05d.edge.example";

/** Returns the name of the endpoints that change, which every client with an `agent` requests. */
export function changingCluster({ services }: Load): string {
  return CLUSTER_NAME.replace("%05d", String(services >> 1).padStart(5, "0"));
}

/** Starts the clients. `more` holds extra arguments for xdsload. */
export function startLoad(address: string, load: Load, ...more: string[]): Process {
  const { services, streams, mode, agent, pick = 0, tls, atOnce = false } = load;
  const entries = mode.startsWith("mcp")
    ? "istio/networking/v1alpha3/serviceentries"
    : "networking.istio.io/v1/ServiceEntry";
  const what = agent === undefined ? { type: entries } : {
    type: "type.googleapis.com/envoy.config.endpoint.v3.ClusterLoadAssignment",
    agent,
    name: CLUSTER_NAME,
    names: services,
    pick,
  };
  const flags = Object.entries({
    address,
    mode,
    streams,
    ca: tls?.ca ?? "",
    "at-once": atOnce,
    ...what,
  });
  return start("xdsload", [...flags.map(([flag, value]) => `-${flag}=${value}`), ...more]);
}
