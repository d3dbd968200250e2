/**
 * A snapshot: everything at one moment, immutable. Snapshots share what did not change.
 *
 * @module
 */
import { canonicalJson } from "../base/canonical_json.ts";
import { KINDS, MCP_RESOURCE_TYPE_URL } from "../model/kind.ts";
import { OWN_KINDS, ownNames } from "../model/own_names.ts";
import type { ServiceRecord } from "../model/service.ts";
import type { Settings } from "../model/settings.ts";
import { contentHash } from "../wire/hash.ts";
import { Collection } from "./collection.ts";

/** Everything at one moment. */
export interface Snapshot {
  /** Content hash over all collections, services and settings: equal wherever these are, and after a restart. */
  readonly id: string;
  /** By Kubernetes kind (`ServiceEntry`); every kind of the table is there, empty or not. */
  readonly collections: ReadonlyMap<string, Collection>;
  /** ServiceRecords as JSON, named `namespace/name`: what views are made of. Never on the wire. */
  readonly services: Collection;
  /** ManifestRecords as JSON, named `Kind namespace/name`. Never on the wire. Absent: there are none. */
  readonly manifests?: Collection;
  readonly settings: Settings;
  /**
   * Which source gave each resource that is not our own, by kind: the `version` of an entry is the
   * source's name. It decides who goes on having what after a restart. No peer gets it, and it is no
   * part of the id. Absent: there are no other sources.
   */
  readonly origins?: ReadonlyMap<string, Collection>;
}

/** What a snapshot is made of. */
export type SnapshotParts = Omit<Snapshot, "id">;

/** `anyType` of the collection of services, which never reaches a wire. */
export const SERVICES_ANY_TYPE = "pinnace/Service";

/** `anyType` of the collection of manifests, which never reaches a wire. */
export const MANIFESTS_ANY_TYPE = "pinnace/Manifest";

/** `anyType` of the collections of origins, which never reach a wire either. */
export const ORIGINS_ANY_TYPE = "pinnace/Origin";

/** What stands for the manifests of a snapshot that has none. */
export const NO_MANIFESTS: Collection = Collection.empty(MANIFESTS_ANY_TYPE);

/** What stands for the origins of a kind that no other source gives. */
export const NO_ORIGINS: Collection = Collection.empty(ORIGINS_ANY_TYPE);

/** A snapshot of these parts, with its id. */
export function makeSnapshot(parts: SnapshotParts): Snapshot {
  const id = contentHash([
    ...KINDS.flatMap(({ kind }) => [kind, parts.collections.get(kind)!.version]),
    parts.services.version,
    ...(parts.manifests === undefined ? [] : [parts.manifests.version]),
    canonicalJson(parts.settings),
  ]);
  // Last, so that the id of a snapshot spread into `parts` cannot take its place.
  return { ...parts, id };
}

/** A snapshot without resources or services. */
export function emptySnapshot(settings: Settings): Snapshot {
  return makeSnapshot({
    collections: new Map(
      KINDS.map(({ kind }) => [kind, Collection.empty(MCP_RESOURCE_TYPE_URL)]),
    ),
    services: Collection.empty(SERVICES_ANY_TYPE),
    settings,
  });
}

/** Content hash of a named set of collections by kind; kinds without resources do not count. */
export function collectionsId(name: string, collections: ReadonlyMap<string, Collection>): string {
  const kinds = [...collections].filter(([, { size }]) => size > 0)
    .sort(([a], [b]) => (a < b ? -1 : 1));
  return contentHash([name, ...kinds.flatMap(([kind, { version }]) => [kind, version])]);
}

/**
 * What a snapshot has of our own configuration, by kind: what no other source gave, or, where that is
 * not known, the resources that its services and manifests are the record of.
 */
export function ownCollections(
  { collections, services, manifests, origins }: Snapshot,
): Map<string, Collection> {
  const written = new Set(Array.from(manifests ?? [], ({ name }) => name));
  return new Map([...collections].map(([kind, collection]) => {
    if (origins !== undefined && !origins.get(kind)?.size) return [kind, collection];
    const named = origins === undefined && collection.size > 0
      ? namesOfServices(kind, services)
      : undefined;
    const isForeign = (name: string) =>
      named === undefined
        ? origins?.get(kind)?.get(name) !== undefined
        : !named.has(name) && !written.has(`${kind} ${name}`);
    const foreign: string[] = [];
    for (const { name } of collection) if (isForeign(name)) foreign.push(name);
    return [kind, collection.patch([], foreign)];
  }));
}

/** Names of the objects of a kind that our own services become. */
function namesOfServices(kind: string, services: Collection): ReadonlySet<string> {
  const own = OWN_KINDS.find((one) => one === kind);
  if (own === undefined) return new Set();
  if (own === "ServiceEntry") return new Set(Array.from(services, ({ name }) => name));
  const decoder = new TextDecoder();
  return new Set(
    Array.from(services).flatMap(({ bytes }) => {
      // Our own store's, which checks what it reads.
      const { service } = JSON.parse(decoder.decode(bytes)) as ServiceRecord;
      return ownNames(service)[own].map((name) => `${service.namespace}/${name}`);
    }),
  );
}

/** Number of resources over all collections. */
export function resourceCount(snapshot: Snapshot): number {
  let count = 0;
  for (const collection of snapshot.collections.values()) count += collection.size;
  return count;
}
