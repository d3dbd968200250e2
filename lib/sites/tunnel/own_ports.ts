/** Keeps a restricted source from leading its own hosts into the tunnels of other sites. */
import ipaddr from "ipaddr.js";
import type { BlockCause } from "../../base/model/blocks.ts";
import type { Resource } from "../../base/model/resource.ts";
import type { TunnelSettings } from "../../base/model/tunnel.ts";
import { SERVICE_ENTRY } from "../../core/snapshot/instances.ts";
import { decodeEntry } from "../../base/wire/decode_entry.ts";
import { addressesOf } from "./marks.ts";
import { splitTarget, targetsByPort } from "./targets.ts";

/** A WorkloadEntry counts with any port, because the services that select it can add theirs. */
export function refuseOwnPorts(
  kind: string,
  resource: Resource,
  { address, ports: { first, last } }: TunnelSettings,
): BlockCause | undefined {
  const isOwn = (host: string): boolean =>
    ipaddr.isValid(host) && ipaddr.process(host.split("%")[0]!).toString() === address;
  if (!addressesOf(kind, resource).some(isOwn)) return undefined;
  const entry = kind === SERVICE_ENTRY ? decodeEntry(resource)?.entry : undefined;
  const isInRange = entry?.endpoints.flatMap((one) => [...targetsByPort(one, entry.ports).values()])
    .map(splitTarget).some(({ host, port }) => isOwn(host) && port >= first && port <= last);
  if (isInRange === false) return undefined;
  return {
    code: "rejected",
    reason: `an endpoint leads to the receiver's tunnel ports, ${first}-${last} of ${address}`,
    remedy: "list the backend's own address, and set `tunnel: true` on the sink",
  };
}
