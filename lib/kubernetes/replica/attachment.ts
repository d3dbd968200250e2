/**
 * A replica keeps listening for edges and carrying tunnels while the API server is down, but builds
 * its view of the cluster anew for each connection to that server. The part that stays is a
 * `ReplicaAttachment`. The part for one connection is a `ConnectedReplica`, which attaches itself
 * there to be given the edges that arrive.
 */
import type { TunnelSettings } from "../../base/model/tunnel.ts";
import type { TunnelHub } from "../../sites/tunnel/transport/hub.ts";
import type { Sources } from "../../sources/ingest/sources.ts";
import type { Admission, Contacts, ReceiverBackend } from "../../sources/receiver/backend.ts";

/** A replica while it is connected to its cluster. */
export interface ConnectedReplica extends
  Required<
    Pick<Admission, "claim" | "refusal" | "refused" | "activeMachineOf" | "failoverFaultOf">
  >,
  Required<Pick<ReceiverBackend, "sharedHosts" | "dryRun" | "withAllSites" | "writersOf">> {
  contacts(): Contacts;
}

/** Publishes the tunnels of a replica. It outlives each connection to the cluster. */
export type TunnelKeeper = Pick<ReceiverBackend, "placementOf" | "handOver" | "whyNotReady">;

export interface ReplicaAttachment {
  /** Returns undefined while tunnels are off. The hub outlives the restarts of the sink. */
  readonly tunnel: () => { readonly hub: TunnelHub; readonly settings: TunnelSettings } | undefined;
  /** Returns the grants of an owner, connected or not. */
  readonly grantsOf: Sources["grantsOf"];
  /** Passes arriving sources to this replica until the result is disposed. */
  attach(replica: ConnectedReplica): Disposable;
  /** Records why the replica is not connected. */
  failed(reason: string): void;
  /** Call it once a replica with tunnels has read its cluster. */
  keepTunnels(keeper: TunnelKeeper): void;
}
