/** Tells what decided the protocol of a registry's port. */
import type { Service } from "../../../base/model/service.ts";
import type { Snapshot } from "../../../core/snapshot/snapshot.ts";
import { readOrigin } from "../../../sources/registries/common/origin.ts";
import { keysFor } from "../../../sources/registries/common/options.ts";
import type { ServiceKeys } from "../../../sources/registries/common/keys.ts";

export const PROTOCOL_SOURCES = {
  config: "set by `protocol` in the config",
  declared: "declared in the instances' metadata",
  tag: "declared by a tag, a port name, `secure` or `gRPC_port`",
  check: "from the registry's check of the port",
  port: "from the well-known port number",
  default: "the default, which nothing contradicts",
  edge: "declared, or set in the config of the edge that reads the registry",
} as const;

/** `source` is the name of the source that supplies the service. */
export function protocolSource(
  { annotations, endpoints }: Service,
  { number, protocol }: Service["ports"][number],
  source: string,
  { settings }: Snapshot,
): keyof typeof PROTOCOL_SOURCES | undefined {
  const origin = readOrigin(annotations);
  if (origin === undefined) return undefined;
  const by = origin.ports?.[number]?.by;
  if (by !== undefined && Object.hasOwn(PROTOCOL_SOURCES, by)) return by;
  const entry = settings.pull.find(({ url, kind }) => url === source && kind !== undefined);
  if (entry && keysFor(entry as Pick<ServiceKeys, "protocol">, origin.names).protocol) {
    return "config";
  }
  const isDeclared = protocol !== "HTTP" || endpoints.some(({ labels }) => "protocol" in labels);
  if (!isDeclared) return "default";
  return entry === undefined ? "edge" : "declared";
}
