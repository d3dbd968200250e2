/** Lists the parts of a cluster by which `pinnace fleet` judges the disconnected sites. */
import type { SiteContact } from "../../../base/model/fleet.ts";
import { forEachConcurrently } from "../../../base/util/semaphore.ts";
import { MAX_IN_FLIGHT } from "../../../kubernetes/api/client.ts";
import { hasStatus } from "../../../kubernetes/api/errors.ts";
import { type ApiObject, type Scope, SERVICE } from "../../../kubernetes/api/resources.ts";
import { withAbsentBlocks } from "../../../kubernetes/replica/absent_blocks.ts";
import type { LeaseRecords } from "../../../kubernetes/replica/lease_records.ts";
import { ObjectIndex } from "../../../kubernetes/sink/live/object_index.ts";
import { type LiveObject, summarizeLive } from "../../../kubernetes/sink/live/objects.ts";
import type { Connection } from "../cluster/connection.ts";
import type { OwnedObjects } from "./cluster_hosts.ts";

export interface ListedCluster {
  readonly connection: Connection;
  readonly owned: OwnedObjects;
  readonly leases: LeaseRecords;
  /** The server's time when the Leases were listed. */
  readonly now: number;
  readonly clusterDomain: string;
}

/** The entries tell which Services matter, so this judges again until no list is missing. */
export async function judgeAbsentSites(
  contacts: readonly SiteContact[],
  { connection: { resources, signal }, owned, leases, now, clusterDomain }: ListedCluster,
): Promise<SiteContact[]> {
  const objects = new ObjectIndex();
  const namespaces = new Set(leases.values().flatMap(({ writtenTo }) => writtenTo));
  /** Whether each list that has been tried was allowed. */
  const tried = new Map<string, boolean>();
  const missing = new Map<string, Scope>();
  const has = (scope: Scope): boolean => {
    const key = scope.kind === SERVICE ? `${SERVICE} ${scope.namespace}` : scope.kind;
    if (!tried.has(key)) missing.set(key, scope);
    return tried.get(key) === true;
  };
  const list = async ([key, scope]: [string, Scope]): Promise<void> => {
    const read = (object: ApiObject): LiveObject => summarizeLive(SERVICE, object);
    try {
      const listed = scope.kind === SERVICE
        ? (await resources.list(scope, {}, read, signal)).objects
        : await owned.of(scope.kind, namespaces);
      for (const live of listed) objects.observe(live);
      tried.set(key, true);
    } catch (error) {
      if (!hasStatus(error, 403, 404)) throw error;
      tried.set(key, false);
    }
  };
  while (true) {
    const judged = withAbsentBlocks(contacts, leases, now, { objects, clusterDomain, has });
    if (missing.size === 0) return judged;
    await forEachConcurrently(missing, MAX_IN_FLIGHT, list);
    missing.clear();
  }
}
