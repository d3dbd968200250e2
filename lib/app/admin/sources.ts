/** The interface between the admin routes and the daemon. */
import type { Preview, PreviewedSource } from "../../base/model/preview.ts";
import type { ActionOutcome } from "../../core/publish/types.ts";
import type { Snapshot } from "../../core/snapshot/snapshot.ts";
import type { TunnelRoute } from "../../base/model/tunnel.ts";
import type { AilingService, PrimarySwitch } from "./checks.ts";
import type { EndpointHealth } from "./checks_schema.ts";
import type { Consumer } from "../../core/plugin/consumer.ts";
import type { ChangeEvent, EventQuery } from "./events.ts";
import type { Health } from "./health.ts";
import type { PingRequest } from "./ping_route.ts";
import type { ListingRequest } from "./resource_listing.ts";
import type { RolloutControl } from "./rollout_routes.ts";
import type { Status } from "./status.ts";
import type { Sync } from "./sync_schema.ts";
import type { BlockedAt } from "./blocked.ts";
import type { Fleet } from "../../base/model/fleet.ts";
import type { AllSites } from "../../sources/receiver/backend.ts";

export type SnapshotChange = Pick<
  ChangeEvent,
  "services" | "resources" | "otherResources" | "causes"
>;

/** An entry in the response of `/api/v1/snapshots`. */
export interface ListedSnapshot {
  readonly id: string;
  /** An RFC 3339 timestamp. */
  readonly savedAt: string;
  readonly sequence: number;
  readonly resources: number;
  readonly published: boolean;
  /** The difference to the previous snapshot, if that is asked for and known. */
  readonly change?: SnapshotChange;
}

/** The state and actions that the admin routes expose. */
export interface AdminSources {
  readonly health: () => Health;
  readonly ready: () => Health;
  readonly metrics: () => Promise<string>;
  readonly status: () => Status;
  /** Reports whether the files on disk have reached every sink and peer. */
  readonly sync?: () => Promise<Sync>;
  /** Returns the endpoints that have a health check, of one service or of all. */
  readonly checks?: (service?: string) => readonly EndpointHealth[];
  readonly ailing?: () => readonly AilingService[];
  readonly switches?: () => readonly PrimarySwitch[];
  /** Returns the backend behind an address and port of this receiver's tunnels. */
  readonly tunnelRoute?: (address: string, port: number) => TunnelRoute | undefined;
  /** Returns a wave's snapshot with the live endpoints that its peers get. */
  readonly served?: (id: string) => Snapshot | undefined;
  /** Returns the published changes, newest first. */
  readonly events: (query: EventQuery) => readonly ChangeEvent[];
  /** Returns the current snapshot and instance name, or undefined before the first publication. */
  readonly published: () => Pick<ListingRequest, "snapshot" | "instance"> | undefined;
  /** On a replica, adds the services of the sites that are not connected to it. */
  readonly withAllSites?: (published: Snapshot) => Promise<AllSites> | undefined;
  readonly consumers: () => readonly Consumer[];
  /** Returns all sites, or undefined if this is not a receiver. */
  readonly fleet?: () => Fleet | undefined;
  /** Resolves with the reason if this instance cannot preview. */
  readonly preview?:
    | ((sources: readonly PreviewedSource[]) => Promise<Preview | string>)
    | undefined;
  readonly blocked?: () => readonly BlockedAt[];
  /** Whether the last istiod of a wave has disconnected, and is still expected. */
  readonly isIstiodMissing?: () => boolean;
  readonly snapshots: () => Promise<readonly ListedSnapshot[]>;
  readonly rollout: RolloutControl;
  /** Dials a service's endpoints, and returns the report of `pinnace ping`. */
  readonly ping?: (request: PingRequest) => Promise<object>;
  /** Removes a disconnected source. */
  readonly forget: (name: string) => Promise<ActionOutcome>;
  readonly confirm: (
    id: string,
  ) => { readonly ok: true } | { readonly ok: false; readonly message: string };
}
