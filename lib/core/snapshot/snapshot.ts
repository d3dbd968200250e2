/** Snapshots of the complete configuration. They are immutable and share unchanged data. */
import { canonicalJson } from "../../base/util/canonical_json.ts";
import { KINDS, MCP_RESOURCE_TYPE_URL } from "../../base/model/kind.ts";
import { machinesName } from "../../base/model/cluster_move.ts";
import { GENERATED_KINDS, generatedNames } from "../../base/model/generated_names.ts";
import type { ServiceRecord } from "../../base/model/service.ts";
import type { Settings } from "../../base/model/settings.ts";
import { contentHash } from "../../base/wire/hash.ts";
import { Collection } from "./collection.ts";
import type { PortOrder } from "./port_order.ts";

/** The resources, services, manifests and settings at one point in time. */
export interface Snapshot {
  /**
   * A content hash of the collections, services, manifests and settings. Stable across instances
   * and restarts. The overlay of live endpoints keeps it, so it does not identify served content.
   */
  readonly id: string;
  /** Resources by Kubernetes kind, such as `ServiceEntry`. Has every known kind, even if empty. */
  readonly collections: ReadonlyMap<string, Collection>;
  /** ServiceRecords as JSON, named `namespace/name`. Used to build views, never sent to peers. */
  readonly services: Collection;
  /** ManifestRecords as JSON, named `Kind namespace/name`. Never sent to peers. Absent if none. */
  readonly manifests?: Collection;
  readonly settings: Settings;
  /**
   * The source of each non-local resource, by kind. Read it with {@link sourceOf}.
   * Used to restore ownership after a restart. Not sent to peers and not part of the id. Absent or
   * empty if there are no remote sources.
   */
  readonly origins?: ReadonlyMap<string, Collection>;
  /** Which service keeps a shared TCP port. Not part of the id. Absent if names decide. */
  readonly portOrder?: PortOrder | undefined;
}

export type SnapshotParts = Omit<Snapshot, "id">;

/** Returns the name of the source that supplied a resource, or undefined for a local one. */
export function sourceOf(
  origins: Snapshot["origins"],
  kind: string,
  name: string,
): string | undefined {
  return origins?.get(kind)?.get(name)?.version;
}

/** Whether a resource has another source in one snapshot than in the other, as far as both know. */
export function differInOrigins({ origins: a }: Snapshot, { origins: b }: Snapshot): boolean {
  if (a === undefined || b === undefined) return false;
  return KINDS.some(({ kind }) =>
    (a.get(kind) ?? NO_ORIGINS).version !== (b.get(kind) ?? NO_ORIGINS).version
  );
}

/** The `anyType` of the services collection. Never sent to peers. */
export const SERVICES_ANY_TYPE = "pinnace/Service";

/** The `anyType` of the manifests collection. Never sent to peers. */
export const MANIFESTS_ANY_TYPE = "pinnace/Manifest";

/** The `anyType` of the origins collections. Never sent to peers. */
export const ORIGINS_ANY_TYPE = "pinnace/Origin";

/** The default for a snapshot without manifests. */
export const NO_MANIFESTS: Collection = Collection.empty(MANIFESTS_ANY_TYPE);

/** The default for a kind without resources from remote sources. */
export const NO_ORIGINS: Collection = Collection.empty(ORIGINS_ANY_TYPE);

/** Creates a snapshot and computes its id. */
export function makeSnapshot(parts: SnapshotParts): Snapshot {
  const id = contentHash([
    ...KINDS.flatMap(({ kind }) => [kind, parts.collections.get(kind)!.version]),
    parts.services.version,
    ...(parts.manifests === undefined ? [] : [parts.manifests.version]),
    canonicalJson(parts.settings),
  ]);
  // `id` comes last so that it overrides the id of a snapshot spread into `parts`.
  return { ...parts, id };
}

/** Creates a snapshot without resources or services. */
export function emptySnapshot(settings: Settings): Snapshot {
  return makeSnapshot({
    collections: new Map(
      KINDS.map(({ kind }) => [kind, Collection.empty(MCP_RESOURCE_TYPE_URL)]),
    ),
    services: Collection.empty(SERVICES_ANY_TYPE),
    settings,
  });
}

/** Returns the content hash of a named set of collections. Empty kinds are ignored. */
export function collectionsId(name: string, collections: ReadonlyMap<string, Collection>): string {
  const kinds = [...collections].filter(([, { size }]) => size > 0)
    .sort(([a], [b]) => (a < b ? -1 : 1));
  return contentHash([name, ...kinds.flatMap(([kind, { version }]) => [kind, version])]);
}

/**
 * Returns the resources that come from the local configuration, by kind. Uses `origins` if present,
 * and otherwise keeps the resources that the snapshot's services and manifests account for.
 */
export function localCollections(
  { collections, services, manifests, origins }: Snapshot,
): Map<string, Collection> {
  const manifestNames = new Set(Array.from(manifests ?? [], ({ name }) => name));
  return new Map([...collections].map(([kind, collection]) => {
    if (origins !== undefined && !origins.get(kind)?.size) return [kind, collection];
    const named = origins === undefined && collection.size > 0
      ? namesOfServices(kind, services)
      : undefined;
    const isRemote = (name: string) =>
      named === undefined
        ? origins?.get(kind)?.get(name) !== undefined
        : !named.has(name) && !manifestNames.has(`${kind} ${name}`);
    const remote: string[] = [];
    for (const { name } of collection) if (isRemote(name)) remote.push(name);
    return [kind, collection.patch([], remote)];
  }));
}

/** Returns the names of the resources of one kind that the local services generate. */
function namesOfServices(kind: string, services: Collection): ReadonlySet<string> {
  const own = GENERATED_KINDS.find((one) => one === kind);
  if (own === undefined) return new Set();
  if (own === "ServiceEntry") {
    return new Set(Array.from(services, ({ name }) => [name, machinesName(name)]).flat());
  }
  const decoder = new TextDecoder();
  return new Set(
    Array.from(services).flatMap(({ bytes }) => {
      // The cast is safe because the store verifies what it reads.
      const { service } = JSON.parse(decoder.decode(bytes)) as ServiceRecord;
      // A snapshot has the service's own name for a move's route in 0.9.0, and its rule in 0.10.0.
      const stored = service.toCluster === undefined ? [] : service.name;
      return generatedNames(service)[own].concat(stored).map((name) =>
        `${service.namespace}/${name}`
      );
    }),
  );
}

/** Returns the total number of resources in all collections. */
export function resourceCount(snapshot: Snapshot): number {
  let count = 0;
  for (const collection of snapshot.collections.values()) count += collection.size;
  return count;
}
