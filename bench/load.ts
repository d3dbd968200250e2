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
}

/** Starts the clients. `more` holds extra arguments for xdsload. */
export function startLoad(address: string, load: Load, ...more: string[]): Process {
  const { services, streams, mode, agent } = load;
  const entries = mode.startsWith("mcp")
    ? "istio/networking/v1alpha3/serviceentries"
    : "networking.istio.io/v1/ServiceEntry";
  const what = agent === undefined ? { type: entries } : {
    type: "type.googleapis.com/envoy.config.endpoint.v3.ClusterLoadAssignment",
    agent,
    name: "outbound|9090||svc-%05d.edge.example",
    names: services,
  };
  const flags = Object.entries({ address, mode, streams, ...what });
  return start("xdsload", [...flags.map(([flag, value]) => `-${flag}=${value}`), ...more]);
}
