/** Finds the Leases that receiver replicas hold for owners. */
import { hasStatus } from "../../sinks/kubernetes/api/errors.ts";
import { OWNER_KEY } from "../../sinks/kubernetes/objects.ts";
import {
  ANNOTATIONS,
  holderOf,
  leaseName,
  type LeaseObject,
  leasesPath,
} from "../../sinks/kubernetes/replica/lease_rules.ts";
import type { Connection } from "./connection.ts";
import { LEASE, pageOf } from "../../sinks/kubernetes/api/reply_shapes.ts";

export interface OwnerLease {
  readonly owner: string;
  readonly namespace: string;
  readonly name: string;
  readonly uid: string;
  readonly resourceVersion: string;
  /** Undefined if the Lease is released or has expired. */
  readonly holder: string | undefined;
  readonly renewedAt: string | undefined;
  /** The namespaces that the owner's objects were written to. */
  readonly writtenTo: readonly string[];
}

export interface LeaseSearch {
  readonly leases: readonly OwnerLease[];
  /** The namespaces that were read. Undefined if that is all of them. */
  readonly searched: readonly string[] | undefined;
}

type StoredLease = LeaseObject & { readonly metadata: { readonly namespace: string } };

const ALL_LEASES = "/apis/coordination.k8s.io/v1/leases";

/**
 * Lists the Leases in all namespaces, or else in those of the target and its context. Where the
 * account may get but not list, as a replica's may, only the Leases of `owners` are found.
 */
export async function findLeases(
  connection: Connection,
  owners: readonly string[],
): Promise<LeaseSearch> {
  const everywhere = await listLeases(connection, ALL_LEASES);
  if (everywhere !== undefined) return { leases: everywhere, searched: undefined };
  const { target: { leaseNamespace, namespaces = [] }, resources: { client } } = connection;
  const leases: OwnerLease[] = [];
  const searched: string[] = [];
  for (const namespace of new Set([leaseNamespace ?? client.access.namespace, ...namespaces])) {
    const found = await listLeases(connection, leasesPath(namespace)) ??
      await getLeases(connection, namespace, owners);
    if (found === undefined) continue;
    leases.push(...found);
    searched.push(namespace);
  }
  return { leases, searched };
}

/** Reads one Lease. Resolves with undefined if it does not exist. */
async function readLease(
  connection: Connection,
  { namespace, owner }: Pick<OwnerLease, "namespace" | "owner">,
): Promise<OwnerLease | undefined> {
  const { resources: { client }, signal } = connection;
  try {
    const path = `${leasesPath(namespace)}/${leaseName(owner)}`;
    const lease = await client.call<StoredLease>({ path, shape: LEASE }, signal);
    return summarize(lease, client.serverTime);
  } catch (error) {
    if (hasStatus(error, 404)) return undefined;
    throw error;
  }
}

/** Says where Leases could not be read, if anywhere. */
export function describeLeaseGap({ searched }: LeaseSearch): string[] {
  if (searched === undefined) return [];
  const scope = searched.length === 0 ? "" : ` outside ${searched.join(", ")}`;
  return [`could not search Leases${scope}: no permission; a connected source may go unnoticed`];
}

/** Resolves with undefined if the list is forbidden. */
async function listLeases({ resources: { client }, signal }: Connection, collection: string) {
  const path = `${collection}?${new URLSearchParams({ labelSelector: OWNER_KEY })}`;
  try {
    const request = { path, shape: pageOf(LEASE) };
    const { items } = await client.call<{ items?: StoredLease[] | null }>(request, signal);
    return (items ?? []).flatMap((lease) => summarize(lease, client.serverTime) ?? []);
  } catch (error) {
    if (hasStatus(error, 403, 404)) return undefined;
    throw error;
  }
}

/** Resolves with undefined if reading is forbidden. */
async function getLeases(connection: Connection, namespace: string, owners: readonly string[]) {
  const leases: OwnerLease[] = [];
  try {
    for (const owner of owners) {
      const lease = await readLease(connection, { namespace, owner });
      if (lease !== undefined) leases.push(lease);
    }
    return leases;
  } catch (error) {
    if (hasStatus(error, 403)) return undefined;
    throw error;
  }
}

/** Returns undefined for a Lease that has our label but that no replica would use. */
function summarize(lease: StoredLease, now: number): OwnerLease | undefined {
  const { namespace, name, uid = "", resourceVersion = "", annotations = {} } = lease.metadata;
  const owner = annotations[OWNER_KEY];
  if (owner === undefined || name !== leaseName(owner)) return undefined;
  return {
    ...{ owner, namespace, name, uid, resourceVersion },
    holder: holderOf(lease, now),
    renewedAt: lease.spec?.renewTime,
    writtenTo: annotations[ANNOTATIONS.namespaces]?.split(",").filter(Boolean) ?? [],
  };
}
