/**
 * Resends endpoints to a client that uses separate CDS and EDS streams. After a cluster changes,
 * Envoy waits for its endpoints even if they are unchanged. On a single ADS stream, the state
 * machine handles this itself.
 */
import { xdsType } from "../../../base/model/xds_type.ts";
import type { Event } from "../../protocol/stream.ts";
import type { Collection } from "../../snapshot/collection.ts";
import type { SessionInfo, SessionObserver } from "./session_info.ts";

const CLUSTERS = xdsType("Cluster").typeUrl;
const ENDPOINTS = xdsType("ClusterLoadAssignment").typeUrl;

/** A live session that can resend resources. */
export interface Sibling {
  readonly info: SessionInfo;
  /** Resends those of the named resources that the peer subscribes to. */
  renew(type: string, names: readonly string[]): void;
}

/** Watches for cluster changes that require a resend on another stream of the same client. */
export class Siblings implements Partial<SessionObserver> {
  readonly #live: () => Iterable<Sibling>;
  /** The last ACKed clusters of each stream that has no EDS subscription, by session key. */
  readonly #accepted = new Map<number, Collection>();

  constructor(live: () => Iterable<Sibling>) {
    this.#live = live;
  }

  closed({ key }: SessionInfo): void {
    this.#accepted.delete(key);
  }

  /**
   * Resends endpoints when changed clusters are ACKed. The client would apply any earlier response
   * to the old clusters.
   */
  event(session: SessionInfo, event: Event): void {
    if (event.kind !== "ack" || event.type !== CLUSTERS) return;
    if (session.names?.(ENDPOINTS) !== undefined) return;
    const before = this.#accepted.get(session.key);
    this.#accepted.set(session.key, event.collection);
    if (before === undefined) return;
    const changed = event.collection.diff(before).changed.map(({ name }) => name)
      .filter((name) => before.get(name) !== undefined); // the client requests new ones itself
    if (changed.length === 0) return;
    for (const { info, renew } of this.#live()) {
      if (info.key !== session.key && isSameClient(info, session)) renew(ENDPOINTS, changed);
    }
  }
}

/** Whether two streams appear to belong to one client: they share a node id and IP address. */
function isSameClient(one: SessionInfo, other: SessionInfo): boolean {
  return one.peer !== undefined && one.peer.id === other.peer?.id &&
    hostOf(one.address) === hostOf(other.address);
}

function hostOf(address: string): string {
  return address.slice(0, address.lastIndexOf(":"));
}
