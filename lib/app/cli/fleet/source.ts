/** The interface through which `pinnace fleet` reads a receiver's admin API or the replicas' cluster. */
import type { Fleet, FleetSite } from "../../../base/model/fleet.ts";
import type { Located } from "../admin/locate.ts";
import type { Connection } from "../cluster/connection.ts";
import type { SiteDetails } from "./services.ts";

export interface FleetSource {
  /** The admin API, or the cluster and the namespace of the replicas. */
  readonly receiver: Located | { readonly connection: Connection; readonly namespace: string };
  read(): Promise<Fleet>;
  /**
   * Like {@link read}, but cheap enough to repeat. The result may lack the shared hosts, and has a
   * disconnected site as it was last recorded, unless `judgesAbsent` is set.
   */
  poll(options?: { readonly judgesAbsent: boolean }): Promise<Fleet>;
  /** Whether a failure to read may end by itself, as when the receiver restarts. */
  isOutage(error: unknown): boolean;
  /** Returns the quoted flags with which a command about sites finds this receiver. */
  receiverFlags(): Promise<string>;
  detailsOf(site: FleetSite): Promise<SiteDetails>;
}

export type UseFleet = (source: FleetSource) => Promise<void>;
