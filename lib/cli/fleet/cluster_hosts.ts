/** Reads the shared hosts of a cluster once, with the reader that replicas use. */
import { forEachConcurrently } from "../../base/semaphore.ts";
import type { SharedHost } from "../../model/fleet.ts";
import type { LeaseRecords } from "../../receiver/replica/lease_records.ts";
import { isShareable } from "../../receiver/replica/sharing/definition.ts";
import { listSharedHosts } from "../../receiver/replica/sharing/list_hosts.ts";
import { SharedEntries } from "../../receiver/replica/sharing/shared_entries.ts";
import { MAX_IN_FLIGHT } from "../../sinks/kubernetes/api/client.ts";
import { hasStatus } from "../../sinks/kubernetes/api/errors.ts";
import type { ApiObject } from "../../sinks/kubernetes/api/resources.ts";
import { ObjectIndex } from "../../sinks/kubernetes/object_index.ts";
import { OWNER_KEY } from "../../sinks/kubernetes/objects.ts";
import { SERVICE_ENTRY, WORKLOAD_ENTRY } from "../../snapshot/instances.ts";
import type { Connection } from "../cluster/connection.ts";

/** Rejects with an ApiError or an OutageError unless it can read all of them. */
export async function readSharedHosts(
  connection: Connection,
  leases: LeaseRecords,
): Promise<SharedHost[]> {
  const owners = [...leases.values()].filter(({ role }) => role === "owner");
  if (owners.length === 0) return [];
  const namespaces = new Set(owners.flatMap(({ writtenTo }) => writtenTo));
  const objects = new ObjectIndex();
  await listOwned(connection, SERVICE_ENTRY, namespaces, objects);
  if (!objects.ofKind(SERVICE_ENTRY).some(isShareable)) return [];
  await listOwned(connection, WORKLOAD_ENTRY, namespaces, objects);
  const sites = new Set(owners.map(({ owner }) => owner));
  return listSharedHosts(new SharedEntries(objects).read(), (site) => sites.has(site));
}

/** Adds Pinnace's objects to the index: of all namespaces, or of `fallback` if that is forbidden. */
async function listOwned(
  { resources, signal }: Connection,
  kind: string,
  fallback: ReadonlySet<string>,
  objects: ObjectIndex,
): Promise<void> {
  const read = (object: ApiObject): void => objects.observe(objects.summarize(kind, object));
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
