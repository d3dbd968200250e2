/** Reads the shared hosts of a cluster with the reader that replicas use, and the entries of a site. */
import { type FleetSite, ownerOfSite, type SharedHost } from "../../../base/model/fleet.ts";
import type { LeaseRecords } from "../../../kubernetes/replica/lease_records.ts";
import { isShareable } from "../../../kubernetes/replica/sharing/definition.ts";
import { listSharedHosts } from "../../../kubernetes/replica/sharing/list_hosts.ts";
import { SharedEntries } from "../../../kubernetes/replica/sharing/shared_entries.ts";
import { ApiError, hasStatus, OutageError } from "../../../kubernetes/api/errors.ts";
import { ObjectIndex } from "../../../kubernetes/sink/live/object_index.ts";
import type { LiveObject } from "../../../kubernetes/sink/live/objects.ts";
import { listOwned } from "../../../kubernetes/sink/live/owned_list.ts";
import { SERVICE_ENTRY, WORKLOAD_ENTRY } from "../../../core/snapshot/instances.ts";
import type { Connection } from "../cluster/connection.ts";
import { writtenFor } from "../cluster/search.ts";
import {
  type NamedWorkload,
  type ServedEntries,
  type ServedEntry,
  withWorkloads,
} from "./services.ts";

/** Pinnace's objects in a cluster. Each kind is listed once, for the fleet and for a site in it. */
export class OwnedObjects {
  readonly #connection: Connection;
  readonly #byKind = new Map<string, readonly LiveObject[]>();

  constructor(connection: Connection) {
    this.#connection = connection;
  }

  /** Reads all namespaces, or `fallback` if that is forbidden. A later one must be a part of it. */
  async of(kind: string, fallback: ReadonlySet<string>): Promise<readonly LiveObject[]> {
    const { resources, signal } = this.#connection;
    const objects = this.#byKind.get(kind) ??
      await listOwned(kind, { resources, namespaces: fallback, signal });
    this.#byKind.set(kind, objects);
    return objects;
  }
}

/** Rejects with an ApiError or an OutageError unless it can read all of them. */
export async function readSharedHosts(
  owned: OwnedObjects,
  leases: LeaseRecords,
): Promise<SharedHost[]> {
  const owners = [...leases.values()].filter(({ role }) => role === "owner");
  if (owners.length === 0) return [];
  const namespaces = new Set(owners.flatMap(({ writtenTo }) => writtenTo));
  const objects = new ObjectIndex();
  const index = async (kind: string): Promise<void> => {
    for (const live of await owned.of(kind, namespaces)) objects.observe(live);
  };
  await index(SERVICE_ENTRY);
  if (!objects.ofKind(SERVICE_ENTRY).some(isShareable)) return [];
  await index(WORKLOAD_ENTRY);
  const sites = new Set(owners.map(({ owner }) => owner));
  return listSharedHosts(new SharedEntries(objects).read(), (site) => sites.has(site));
}

/** Returns the ServiceEntries that the cluster has for a site, or why they cannot be read. */
export async function readSiteEntries(
  owned: OwnedObjects,
  site: FleetSite,
  leases: LeaseRecords,
): Promise<ServedEntries | string> {
  const owner = ownerOfSite(site);
  const own = [...leases.values()].filter((lease) => lease.owner === owner);
  const namespaces = new Set(own.flatMap(({ writtenTo }) => writtenTo));
  const shared = new Set(site.sharedHosts?.entries.map(({ entry }) => entry));
  const entries = new Map<string, ServedEntry>();
  try {
    for (const live of await owned.of(SERVICE_ENTRY, namespaces)) {
      if (writtenFor(live) !== owner && !shared.has(live.name)) continue;
      entries.set(live.name, { ...JSON.parse(live.spec), annotations: live.annotations });
    }
    return await withWorkloads(entries, () => readWorkloads(owned, namespaces));
  } catch (error) {
    if (!(error instanceof ApiError || error instanceof OutageError)) throw error;
    // A site that has written nothing needs no right to list.
    return hasStatus(error, 403) && namespaces.size === 0 ? entries : error.message;
  }
}

/** Without the right to list them, the health of their services is only less certain. */
async function readWorkloads(
  owned: OwnedObjects,
  namespaces: ReadonlySet<string>,
): Promise<NamedWorkload[]> {
  try {
    return (await owned.of(WORKLOAD_ENTRY, namespaces)).map(({ name, spec, labels }) => {
      const workload: NamedWorkload = { ...JSON.parse(spec), name };
      return { ...workload, labels: { ...workload.labels, ...labels } };
    });
  } catch (error) {
    if (!hasStatus(error, 403)) throw error;
    return [];
  }
}
