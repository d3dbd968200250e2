/** Derives the {@link PortOrder} of each snapshot from that of the one before. */
import { SERVICE_ENTRY } from "../../snapshot/instances.ts";
import {
  makePortOrder,
  NO_PORT_ORDER,
  type OrderedClient,
  type PortOrder,
} from "../../snapshot/port_order.ts";
import type { SnapshotParts } from "../../snapshot/snapshot.ts";
import { CLAIMANT_OF } from "./claimants.ts";
import { PortQueues } from "./queues.ts";
import { tcpChanges, tcpService } from "./tcp_changes.ts";

type Queues = Readonly<Record<OrderedClient, PortQueues>>;

export class PortOrders {
  /** Built at the first change of a TCP port, so that a start does not pay for them. */
  #queues: Queues | undefined;

  /**
   * Returns the order for `to`. `from` is the snapshot of the previous call, or the stored one.
   * Without it, all services have the default place.
   */
  next(from: SnapshotParts | undefined, to: SnapshotParts): PortOrder | undefined {
    if (from === undefined) {
      this.#queues = undefined;
      return undefined;
    }
    const changes = tcpChanges(from, to);
    if (changes.length === 0) return from.portOrder;
    const queues = this.#queues ??= queuesOf(from);
    const range = to.settings.defaults.addresses;
    return makePortOrder((client) =>
      queues[client].apply(changes.map(({ before, after }) => ({
        from: before?.resource.name,
        to: after && CLAIMANT_OF[client](after, range),
      })))
    );
  }
}

function queuesOf(snapshot: SnapshotParts): Queues {
  const { collections, settings, portOrder = NO_PORT_ORDER } = snapshot;
  const services = [...collections.get(SERVICE_ENTRY)!]
    .flatMap((resource) => tcpService(resource, snapshot) ?? []);
  const range = settings.defaults.addresses;
  const build = (client: OrderedClient): PortQueues => {
    const claimants = services.map((service) => CLAIMANT_OF[client](service, range));
    return new PortQueues(claimants, portOrder[client]);
  };
  return { envoy: build("envoy"), istiod: build("istiod") };
}
