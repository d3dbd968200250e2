/** Reads the shared hosts of a cluster with the reader that replicas use, and the entries of a site. */
import { forEachConcurrently } from "../../../base/util/semaphore.ts";
import { type FleetSite, ownerOfSite, type SharedHost } from "../../../base/model/fleet.ts";
import type { LeaseRecords } from "../../../kubernetes/replica/lease_records.ts";
import { isShareable } from "../../../kubernetes/replica/sharing/definition.ts";
import { listSharedHosts } from "../../../kubernetes/replica/sharing/list_hosts.ts";
import { SharedEntries } from "../../../kubernetes/replica/sharing/shared_entries.ts";
import { MAX_IN_FLIGHT } from "../../../kubernetes/api/client.ts";
import { ApiError, hasStatus, OutageError } from "../../../kubernetes/api/errors.ts";
import type { ApiObject } from "../../../kubernetes/api/resources.ts";
import { ObjectIndex } from "../../../kubernetes/sink/live/object_index.ts";
import { OWNER_KEY, summarizeLive } from "../../../kubernetes/sink/live/objects.ts";
import { SERVICE_ENTRY, WORKLOAD_ENTRY } from "../../../core/snapshot/instances.ts";
import type { Connection } from "../cluster/connection.ts";
import { writtenFor } from "../cluster/search.ts";
import {
  type NamedWorkload,
  type ServedEntries,
  type ServedEntry,
  withWorkloads,
} from "./services.ts";

/** Rejects with an ApiError or an OutageError unless it can read all of them. */
export async function readSharedHosts(
  connection: Connection,
  leases: LeaseRecords,
): Promise<SharedHost[]> {
  const owners = [...leases.values()].filter(({ role }) => role === "owner");
  if (owners.length === 0) return [];
  const namespaces = new Set(owners.flatMap(({ writtenTo }) => writtenTo));
  const objects = new ObjectIndex();
  const index = (kind: string): Promise<void> =>
    listOwned(connection, kind, namespaces, (one) => objects.observe(objects.summarize(kind, one)));
  await index(SERVICE_ENTRY);
  if (!objects.ofKind(SERVICE_ENTRY).some(isShareable)) return [];
  await index(WORKLOAD_ENTRY);
  const sites = new Set(owners.map(({ owner }) => owner));
  return listSharedHosts(new SharedEntries(objects).read(), (site) => sites.has(site));
}

/** Returns the ServiceEntries that the cluster has for a site, or why they cannot be read. */
export async function readSiteEntries(
  connection: Connection,
  site: FleetSite,
  leases: LeaseRecords,
): Promise<ServedEntries | string> {
  const owner = ownerOfSite(site);
  const own = [...leases.values()].filter((lease) => lease.owner === owner);
  const namespaces = new Set(own.flatMap(({ writtenTo }) => writtenTo));
  const shared = new Set(site.sharedHosts?.entries.map(({ entry }) => entry));
  const entries = new Map<string, ServedEntry>();
  const read = (object: ApiObject): void => {
    const live = summarizeLive(SERVICE_ENTRY, object);
    if (writtenFor(live) !== owner && !shared.has(live.name)) return;
    entries.set(live.name, { ...JSON.parse(live.spec), annotations: object.metadata.annotations });
  };
  try {
    await listOwned(connection, SERVICE_ENTRY, namespaces, read);
    return await withWorkloads(entries, () => readWorkloads(connection, namespaces));
  } catch (error) {
    if (!(error instanceof ApiError || error instanceof OutageError)) throw error;
    // A site that has written nothing needs no right to list.
    return hasStatus(error, 403) && namespaces.size === 0 ? entries : error.message;
  }
}

/** Without the right to list them, the health of their services is only less certain. */
async function readWorkloads(
  connection: Connection,
  namespaces: ReadonlySet<string>,
): Promise<NamedWorkload[]> {
  const workloads: NamedWorkload[] = [];
  const read = (object: ApiObject): void => {
    const { name, spec } = summarizeLive(WORKLOAD_ENTRY, object);
    const workload: NamedWorkload = { ...JSON.parse(spec), name };
    workloads.push({ ...workload, labels: { ...workload.labels, ...object.metadata.labels } });
  };
  try {
    await listOwned(connection, WORKLOAD_ENTRY, namespaces, read);
  } catch (error) {
    if (!hasStatus(error, 403)) throw error;
  }
  return workloads;
}

/** Reads Pinnace's objects: of all namespaces, or of `fallback` if that is forbidden. */
async function listOwned(
  { resources, signal }: Connection,
  kind: string,
  fallback: ReadonlySet<string>,
  read: (object: ApiObject) => void,
): Promise<void> {
  const list = async (namespace: string): Promise<void> => {
    await resources.list({ kind, namespace, labelSelector: OWNER_KEY }, {}, read, signal);
  };
  try {
    await list("");
  } catch (error) {
    if (!hasStatus(error, 403) || fallback.size === 0) throw error;
    await forEachConcurrently(fallback, MAX_IN_FLIGHT, list);
  }
}
