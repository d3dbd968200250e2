/** Tracks each served resource's source. Snapshots store this, so ownership survives a restart. */
import { MCP_RESOURCE_TYPE_URL } from "../../model/kind.ts";
import type { Resource } from "../../model/resource.ts";
import { type Collections, LOCAL_PART } from "../source_states.ts";
import { Collection } from "../../snapshot/collection.ts";
import { ORIGINS_ANY_TYPE } from "../../snapshot/snapshot.ts";

const EMPTY = Collection.empty(ORIGINS_ANY_TYPE);
const NO_BYTES = new Uint8Array(0);

/** The subset of `Union` that {@link Origins} reads. */
export interface Ownership {
  readonly collections: Collections;
  /** Whether the local configuration is the only source. */
  readonly isOwn?: boolean;
  /** Returns the source of a served resource. */
  owner(kind: string, name: string): string | undefined;
  /**
   * Returns the names that several sources offer. Their owner can change while their content does
   * not.
   */
  contested(kind: string): Iterable<string>;
}

/** Maintains origins incrementally. An update is linear in the changed and contested names. */
export class Origins {
  readonly #union: Ownership;
  #served: Collections = new Map();
  #contested = new Map<string, readonly string[]>();
  #origins: ReadonlyMap<string, Collection> = new Map();
  /** The collections of each source at the last update, and those that have replaced them since. */
  readonly #offers = new Map<string, Collections>();
  readonly #newOffers = new Map<string, Collections | undefined>();

  constructor(union: Ownership) {
    this.#union = union;
  }

  /** Records a change of a source. Another may take over unchanged what it has given up. */
  offered(source: string, collections: Collections | undefined): void {
    this.#newOffers.set(source, collections);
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
    for (const [source, offer] of this.#newOffers) {
      if (offer === undefined) this.#offers.delete(source);
      else this.#offers.set(source, offer);
    }
    this.#newOffers.clear();
    if (!same) this.#origins = origins;
    return this.#origins;
  }

  #update(kind: string, collection: Collection, origins: Collection): Collection {
    if (this.#union.isOwn && origins.size === 0) return origins;
    const { changed, removed } = collection.diff(this.#served.get(kind) ?? EMPTY);
    const contested = [...this.#union.contested(kind)];
    const earlier = this.#contested.get(kind) ?? [];
    this.#contested.set(kind, contested);
    const assigned: Resource[] = [];
    const gone = [...removed];
    const names = [...changed.map(({ name }) => name), ...this.#givenUp(kind)];
    for (const name of [...names, ...earlier, ...contested]) {
      const owner = this.#union.owner(kind, name);
      if (owner === undefined || owner === LOCAL_PART) gone.push(name);
      else assigned.push({ name, version: owner, bytes: NO_BYTES });
    }
    return assigned.length + gone.length === 0 ? origins : origins.patch(assigned, gone);
  }

  *#givenUp(kind: string): Generator<string, void> {
    for (const [source, offer] of this.#newOffers) {
      const before = this.#offers.get(source)?.get(kind);
      if (before !== undefined) yield* (offer?.get(kind) ?? EMPTY).diff(before).removed;
    }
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
