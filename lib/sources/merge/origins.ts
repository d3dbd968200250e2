/**
 * Tracks each served resource's source. Snapshots store the sources, so owners survive a restart.
 */
import { MCP_RESOURCE_TYPE_URL } from "../../base/model/kind.ts";
import type { Resource } from "../../base/model/resource.ts";
import { LOCAL_PART } from "../../core/publish/source_states.ts";
import { Collection, type Collections } from "../../core/snapshot/collection.ts";
import { ORIGINS_ANY_TYPE } from "../../core/snapshot/snapshot.ts";

const EMPTY = Collection.empty(ORIGINS_ANY_TYPE);
const NO_BYTES = new Uint8Array(0);

/** The subset of `Union` that {@link Origins} reads. */
export interface Ownership {
  readonly collections: Collections;
  /** Whether the local configuration is the only source. */
  readonly isOwn?: boolean;
  /** Returns the source of a served resource. */
  owner(kind: string, name: string): string | undefined;
  /** Returns the names whose owner may have changed since the last call. */
  takeReassigned(kind: string): Iterable<string>;
}

/** Maintains origins incrementally. An update is linear in the changed names. */
export class Origins {
  readonly #union: Ownership;
  #served: Collections = new Map();
  #origins: ReadonlyMap<string, Collection> = new Map();

  constructor(union: Ownership) {
    this.#union = union;
  }

  /**
   * Returns the origins of the served resources, by kind. An entry's `version` holds the source
   * name. Local resources have no entry.
   */
  current(): ReadonlyMap<string, Collection> {
    const { collections } = this.#union;
    const origins = new Map(this.#origins);
    let same = true;
    for (const [kind, collection] of collections) {
      const before = this.#origins.get(kind) ?? EMPTY;
      const next = this.#update(kind, collection, before);
      if (next !== before) same = false;
      origins.set(kind, next);
    }
    this.#served = collections;
    if (!same) this.#origins = origins;
    return this.#origins;
  }

  #update(kind: string, collection: Collection, origins: Collection): Collection {
    const reassigned = this.#union.takeReassigned(kind);
    if (this.#union.isOwn && origins.size === 0) return origins;
    const { changed, removed } = collection.diff(this.#served.get(kind) ?? EMPTY);
    const assigned: Resource[] = [];
    const gone = [...removed];
    for (const name of new Set([...changed.map(({ name }) => name), ...reassigned])) {
      const owner = this.#union.owner(kind, name);
      if (owner === undefined || owner === LOCAL_PART) gone.push(name);
      else assigned.push({ name, version: owner, bytes: NO_BYTES });
    }
    return assigned.length + gone.length === 0 ? origins : origins.patch(assigned, gone);
  }
}

/** Groups the resources that a snapshot served from remote sources, by source and kind. */
export function servedBySource(
  collections: Collections,
  origins: Collections,
): ReadonlyMap<string, Collections> {
  const found = new Map<string, Map<string, Resource[]>>();
  for (const [kind, entries] of origins) {
    for (const { name, version: source } of entries) {
      const resource = collections.get(kind)?.get(name);
      if (resource === undefined) continue;
      const kinds = found.get(source) ?? new Map<string, Resource[]>();
      found.set(source, kinds);
      const resources = kinds.get(kind);
      if (resources === undefined) kinds.set(kind, [resource]);
      else resources.push(resource);
    }
  }
  const collect = (resources: readonly Resource[]) =>
    Collection.of(MCP_RESOURCE_TYPE_URL, resources);
  return new Map(
    Array.from(found, ([source, kinds]) => [
      source,
      new Map(Array.from(kinds, ([kind, resources]) => [kind, collect(resources)])),
    ]),
  );
}
