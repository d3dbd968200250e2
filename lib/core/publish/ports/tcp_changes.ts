/** Lists the changes between two snapshots that can affect who gets a TCP port. */
import { isDeepStrictEqual } from "node:util";
import type { Resource } from "../../../base/model/resource.ts";
import { changesOf } from "../../snapshot/changes_of.ts";
import { SERVICE_ENTRY } from "../../snapshot/instances.ts";
import { type SnapshotParts, sourceOf } from "../../snapshot/snapshot.ts";
import { readEndpointAddresses } from "../../../base/wire/entry_head.ts";
import { readTcpEntry, type TcpEntry } from "../../../base/wire/tcp_entry.ts";

export interface TcpService {
  readonly resource: Resource;
  readonly entry: TcpEntry;
  /** Undefined for a local service. */
  readonly source: string | undefined;
}

/** A rename has both sides, with different names. */
export interface TcpChange {
  readonly before: TcpService | undefined;
  readonly after: TcpService | undefined;
}

/** The fields that a removed and an added service may share if they are one, the surest first. */
const SIGNS_OF_RENAME: readonly ((service: TcpService) => readonly string[])[] = [
  ({ entry }) => entry.hosts,
  ({ resource, source }) => [`${source} ${resource.name.split("/")[1]}`],
  ({ resource, source }) =>
    (readEndpointAddresses(resource.bytes) ?? []).map((address) => `${source} ${address}`),
];

/** Takes time proportional to the number of changed ServiceEntries. */
export function tcpChanges(from: SnapshotParts, to: SnapshotParts): TcpChange[] {
  const changes: TcpChange[] = [];
  const removed = new Set<TcpService>();
  const added = new Set<TcpService>();
  const oldEntries = from.collections.get(SERVICE_ENTRY);
  const newEntries = to.collections.get(SERVICE_ENTRY);
  for (const change of changesOf(oldEntries, newEntries)) {
    const before = tcpService(change.before, from);
    const after = tcpService(change.after, to);
    if (isDeepStrictEqual(before?.entry, after?.entry)) continue;
    if (change.after === undefined) removed.add(before!);
    else if (change.before === undefined) added.add(after!);
    else changes.push({ before, after });
  }
  const renames = SIGNS_OF_RENAME.flatMap((signsOf) => takeRenames(removed, added, signsOf));
  return changes.concat(
    renames,
    Array.from(removed, (before) => ({ before, after: undefined })),
    Array.from(added, (after) => ({ before: undefined, after })),
  );
}

/** Returns undefined for an entry without a TCP port. */
export function tcpService(
  resource: Resource | undefined,
  { origins }: SnapshotParts,
): TcpService | undefined {
  const entry = resource && readTcpEntry(resource.bytes);
  return entry && { resource, entry, source: sourceOf(origins, SERVICE_ENTRY, resource.name) };
}

/** Pairs services that have a port and a sign in common, and deletes them from both sets. */
function takeRenames(
  removed: Set<TcpService>,
  added: Set<TcpService>,
  signsOf: (service: TcpService) => readonly string[],
): TcpChange[] {
  if (removed.size === 0 || added.size === 0) return [];
  const candidates = Map.groupBy(
    [...removed].flatMap((service) => signsOf(service).map((sign) => ({ sign, service }))),
    ({ sign }) => sign,
  );
  const renames: TcpChange[] = [];
  for (const after of added) {
    const before = signsOf(after).values()
      .flatMap((sign) => candidates.get(sign) ?? [])
      .find(({ service }) => removed.has(service) && sharePort(service, after))?.service;
    if (before === undefined) continue;
    removed.delete(before);
    added.delete(after);
    renames.push({ before, after });
  }
  return renames;
}

function sharePort({ entry: one }: TcpService, { entry: other }: TcpService): boolean {
  return one.ports.some((port) => other.ports.includes(port));
}
