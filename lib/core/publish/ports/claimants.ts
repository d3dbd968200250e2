/** Describes how Envoy's view and istiod choose among services on one TCP port. */
import { hasAllocatedAddress } from "../../../base/model/auto_address.ts";
import { namespaceOf } from "../../../base/model/resource.ts";
import type { OrderedClient } from "../../snapshot/port_order.ts";
import type { TcpEntry } from "../../../base/wire/tcp_entry.ts";
import type { TcpService } from "./tcp_changes.ts";

/** A service as one kind of client ranks it. */
export interface PortClaimant {
  /** `namespace/name`. */
  readonly name: string;
  /** The connections that it asks for: `PORT ADDRESS`, or `PORT` for those to any address. */
  readonly claims: readonly string[];
  /** Orders services with equal places. */
  readonly tieBreak: string;
  /** The place of the entry's own creation time. */
  readonly ownPlace?: number;
  /** Whether that place holds even against services that had a claim first. */
  readonly isFixed?: boolean;
}

/** `range` is the value of `defaults.addresses`. */
type Describe = (service: TcpService, range: string | undefined) => PortClaimant;

export const CLAIMANT_OF: Readonly<Record<OrderedClient, Describe>> = {
  /** See `anyAddress` in `core/view/envoy/listener_part.ts`. */
  envoy({ resource: { name }, entry }, range) {
    const isAnyAddress = entry.addresses.length === 0 ||
      hasAllocatedAddress({ ...entry, namespace: namespaceOf(name) }, range);
    return { name, claims: claimsOf(entry, isAnyAddress), tieBreak: name };
  },

  /**
   * See `SortServicesByCreationTime` in
   * https://github.com/istio/istio/blob/master/pilot/pkg/model/push_context.go
   */
  istiod({ resource: { name }, entry, source }) {
    const { addresses, hosts, createTime: time } = entry;
    return {
      name,
      claims: claimsOf(entry, addresses.length === 0),
      tieBreak: `${hosts.toSorted()[0]} ${namespaceOf(name)}`,
      ...(time && { ownPlace: Number(time.seconds) * 1000 + Math.floor(time.nanos / 1e6) }),
      // A remote source could otherwise take the connections of another by backdating its entry.
      isFixed: time !== undefined && source === undefined,
    };
  },
};

function claimsOf({ ports, addresses }: TcpEntry, isAnyAddress: boolean): string[] {
  const claims = new Set<string>();
  for (const port of ports) {
    if (isAnyAddress) claims.add(String(port));
    for (const address of addresses) claims.add(`${port} ${address}`);
  }
  return [...claims];
}
