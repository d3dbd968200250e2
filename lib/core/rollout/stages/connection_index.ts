/**
 * Finds the objects that a host, name or workload label connects into one group. An update takes
 * time only for what has changed.
 */
import { Multimap } from "../../../base/util/indexes/multimap.ts";
import { runToCompletion } from "../../../base/util/run_to_completion.ts";
import type { Resource } from "../../../base/model/resource.ts";
import { changesOf } from "../../snapshot/changes_of.ts";
import { hostsOf, STAGED_KINDS, type StagedObject } from "../../safety/stages/objects.ts";
import type { Collections } from "../../snapshot/collection.ts";

export class ConnectionIndex {
  /** The names of the objects of each kind, by host. */
  readonly #names = new Map(STAGED_KINDS.map((kind) => [kind, new Multimap()]));
  #collections: Collections = new Map();
  #update: Generator<void, void> | undefined;

  /** Returns the work of indexing `collections`. The next call or lookup finishes what is left of it. */
  follow(collections: Collections): Generator<void, void> {
    this.#finish();
    this.#update = this.#apply(this.#collections, collections);
    this.#collections = collections;
    return this.#update;
  }

  /** Returns the objects that have `host` among their {@link hostsOf}. */
  objectsFor(host: string): StagedObject[] {
    this.#finish();
    return [...this.#names].flatMap(([kind, names]) => {
      const all = this.#collections.get(kind)!;
      return Array.from(names.get(host), (name) => ({ kind, resource: all.get(name)! }));
    });
  }

  #finish(): void {
    if (this.#update !== undefined) runToCompletion(this.#update);
    this.#update = undefined;
  }

  *#apply(from: Collections, to: Collections): Generator<void, void> {
    for (const [kind, names] of this.#names) {
      const hostsIn = (resource: Resource | undefined) =>
        resource ? hostsOf({ kind, resource }) : [];
      for (const { name, before, after } of changesOf(from.get(kind), to.get(kind))) {
        for (const host of hostsIn(before)) names.delete(host, name);
        for (const host of hostsIn(after)) names.add(host, name);
        yield;
      }
    }
  }
}
