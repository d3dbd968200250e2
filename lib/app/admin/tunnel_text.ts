/** Describes tunnels in the same words on the pages and in the terminal. */
import { formatSize } from "../../core/config/settings/units.ts";
import type { TunnelStatus } from "../../base/model/tunnel.ts";
import type { Status } from "./status_schema.ts";

export interface ListedTunnel extends TunnelStatus {
  /** The sink or source at the other end. */
  readonly name: string;
  readonly address?: string;
}

/** Returns the tunnels of sinks and sources, those that are down first. */
export function listTunnels({ sinks, sources }: Status): ListedTunnel[] {
  return [
    ...sinks.flatMap(({ name, tunnels = [] }) => tunnels.map((one) => ({ ...one, name }))),
    ...sources.flatMap(({ name, tunnel }) => tunnel ? [{ ...tunnel, name }] : []),
  ].sort((a, b) => Number(a.state === "up") - Number(b.state === "up"));
}

export function describeConnections(tunnel: TunnelStatus): string {
  const { connections, totalConnections, failedConnections } = tunnel;
  return `${connections} open, ${totalConnections} in total, ${failedConnections} failed`;
}

export function describeTraffic({ bytesToSite, bytesFromSite }: TunnelStatus): string {
  return `${formatSize(bytesToSite)} to the site, ${formatSize(bytesFromSite)} from it`;
}

export function describeDeadBackends({ deadBackends }: TunnelStatus): string | undefined {
  return deadBackends && `unreachable: ${deadBackends.map(({ target }) => target).join(", ")}`;
}
