/** The xDS node that Pinnace presents to an upstream server, and the detection of pull loops. */
import type { Node } from "../../base/wire/messages.ts";
import type { SessionInfo } from "../../core/server/session/session_info.ts";
import { unmapAddress } from "../../base/util/host_port.ts";

/** Returns a node like istiod's, so that any MCP-over-xDS server recognizes the request. */
export function pullNode(instance: string): Partial<Node> {
  return {
    id: pullNodeId(instance),
    cluster: "pinnace",
    metadata: { fields: { GENERATOR: { stringValue: "api" } } },
    userAgentName: "pinnace",
  };
}

/** Returns the node id with which a Pinnace instance pulls. */
export function pullNodeId(instance: string): string {
  const name = instance.replaceAll(/[^\w.-]/g, "-");
  // istiod requires an IP address in the id, but ignores it for this kind of client.
  return `sidecar~127.0.0.1~${name}.pinnace~pinnace.svc.cluster.local`;
}

/** {@link hasAdsClient}, bound to the live sessions. */
export type AdsClientCheck = (nodeId: string, address: string) => boolean;

/** The local side of the loop check. */
export interface LocalInstance {
  readonly instance: string;
  readonly hasClient: AdsClientCheck;
}

/** The remote side of the loop check. */
export interface UpstreamServer {
  /** The server's `control_plane.identifier`. Empty if it sends none. */
  readonly name: string;
  /** The dialled IP address, or the host name if a proxy is used. */
  readonly address: string;
}

/**
 * Whether an ADS client with this node id is connected from this IP address. Any client can claim a
 * node id, so the address check keeps a third party from ending a pull. Clients behind a proxy or
 * NAT are not recognized.
 */
export function hasAdsClient(
  sessions: readonly Pick<SessionInfo, "protocol" | "peer" | "address">[],
  nodeId: string,
  address: string,
): boolean {
  return sessions.some((session) =>
    (session.protocol === "ads" || session.protocol === "ads-delta") &&
    session.peer?.id === nodeId &&
    normalizeHost(session.address.replace(/:\d+$/, "")) === normalizeHost(address)
  );
}

/**
 * Returns an error message if pulling from the server would form a loop, in which resources could
 * never be deleted. If two instances pull from each other, the one whose name sorts later stops.
 * Longer loops are not detected.
 */
export function detectLoop(
  { name: server, address }: UpstreamServer,
  { instance, hasClient }: LocalInstance,
): string | undefined {
  if (server === "") return undefined;
  if (server === instance) {
    return `the server is this Pinnace, or another with the same \`instance\` (${server}), so ` +
      "pulled resources could never be deleted; give each Pinnace a unique `instance`";
  }
  if (server > instance || !hasClient(pullNodeId(server), address)) return undefined;
  return `the server (${server}) also pulls from this Pinnace (${instance}), so each would ` +
    "restore what the other deletes; pull in one direction only";
}

/** Removes IPv6 brackets and converts an IPv4-mapped address to IPv4. */
function normalizeHost(host: string): string {
  return unmapAddress(host.replace(/^\[(.*)\]$/, "$1"));
}
