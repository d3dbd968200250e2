/** Finds the resources of a collection by keys, without reading the others again. */
import { Multimap } from "../../base/util/indexes/multimap.ts";
import type { Resource } from "../../base/model/resource.ts";
import type { Collection } from "./collection.ts";

/** Follows the versions of one collection. A lookup takes time for what has changed since the last. */
export class KeyIndex {
  readonly #keysOf: (resource: Resource) => readonly string[];
  readonly #names = new Multimap<string>();
  #indexed: Collection | undefined;

  constructor(keysOf: (resource: Resource) => readonly string[]) {
    this.#keysOf = keysOf;
  }

  find(collection: Collection, key: string): Resource[] {
    if (collection !== this.#indexed) this.#moveTo(collection);
    return Array.from(this.#names.get(key), (name) => collection.get(name)!);
  }

  #moveTo(collection: Collection): void {
    const before = this.#indexed;
    for (const resource of before?.diff(collection).changed ?? []) this.#update("delete", resource);
    const added = before === undefined ? collection : collection.diff(before).changed;
    for (const resource of added) this.#update("add", resource);
    this.#indexed = collection;
  }

  #update(verb: "add" | "delete", resource: Resource): void {
    for (const key of this.#keysOf(resource)) this.#names[verb](key, resource.name);
  }
}
