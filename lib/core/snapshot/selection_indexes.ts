/**
 * Indexes the labels and selectors of a collection. An index is handed from each collection to the
 * next and updated with their difference, so a change takes time for what it changed.
 */
import { LabelledItems, SelectorOwners } from "../../base/util/indexes/label_indexes.ts";
import type { Labels } from "../../base/util/indexes/selector_index.ts";
import { namespaceOf, type Resource } from "../../base/model/resource.ts";
import { readEndpointSource, readWorkloadLabels } from "../../base/wire/entry_head.ts";
import type { Collection } from "./collection.ts";

/**
 * Two sequences of collections that start from the same one share an index until they differ in
 * this many resources. Moving it back and forth would then cost more than a second index.
 */
const MAX_DETOUR = 64;

interface Index {
  add(name: string, namespace: string, labels: Labels): void;
  delete(name: string, namespace: string, labels: Labels): void;
}

/** Keeps an index for as long as a collection that used it is reachable. */
class CollectionIndexes<Made extends Index> {
  readonly #shared = new WeakMap<Collection, { readonly index: Made; at: Collection }>();
  readonly #create: () => Made;
  readonly #labelsOf: (resource: Resource) => Labels;

  constructor(create: () => Made, labelsOf: (resource: Resource) => Labels) {
    this.#create = create;
    this.#labelsOf = labelsOf;
  }

  /** Returns the index of a collection that follows `before`. It is valid until the next call. */
  of(collection: Collection, before: Collection | undefined): Made {
    let shared = this.#shared.get(collection) ?? (before && this.#shared.get(before));
    if (shared === undefined || !this.#move(shared, collection, before)) {
      shared = { index: this.#create(), at: collection };
      for (const resource of collection) this.#apply(shared.index, "add", resource);
    }
    this.#shared.set(collection, shared);
    return shared.index;
  }

  #move(shared: { index: Made; at: Collection }, to: Collection, before?: Collection): boolean {
    const { index, at } = shared;
    if (at === to) return true;
    const { changed, removed } = to.diff(at);
    if (at !== before && changed.length + removed.length > MAX_DETOUR) return false;
    for (const name of [...removed, ...changed.map(({ name }) => name)]) {
      const old = at.get(name);
      if (old !== undefined) this.#apply(index, "delete", old);
    }
    for (const resource of changed) this.#apply(index, "add", resource);
    shared.at = to;
    return true;
  }

  #apply(index: Index, change: keyof Index, resource: Resource): void {
    index[change](resource.name, namespaceOf(resource.name), this.#labelsOf(resource));
  }
}

export function labelsOfWorkload({ bytes }: Resource): Labels {
  return Object.fromEntries(readWorkloadLabels(bytes));
}

/** The labels of WorkloadEntries. */
export const workloadIndexes: CollectionIndexes<LabelledItems> = new CollectionIndexes(
  () => new LabelledItems(),
  labelsOfWorkload,
);

/** The selectors of ServiceEntries. */
export const selectorIndexes: CollectionIndexes<SelectorOwners> = new CollectionIndexes(
  () => new SelectorOwners(),
  ({ bytes }) => Object.fromEntries(readEndpointSource(bytes).selector ?? []),
);
