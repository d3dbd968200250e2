/**
 * Objects that share a host, a name or a workload label go through their stages as one group.
 * Reading every object to find that group would make each edit slow, so this indexes the objects by
 * those keys. An update takes time only for what has changed.
 */
import { Multimap } from "../../../base/util/indexes/multimap.ts";
import { keyOf } from "../../../base/model/blocks.ts";
import type { Resource } from "../../../base/model/resource.ts";
import { changesOf } from "../../snapshot/changes_of.ts";
import { readHostsOf, STAGED_KINDS, type StagedObject } from "../../safety/stages/objects.ts";
import type { Collection, Collections } from "../../snapshot/collection.ts";

/** Returns the objects that have `host` among their {@link readHostsOf}. */
export type ObjectFinder = (host: string) => StagedObject[];

export class ConnectionIndex {
  /** The names of the objects of each kind, by host. */
  readonly #names = new Map(STAGED_KINDS.map((kind) => [kind, new Multimap()]));
  #collections: Collections = new Map();
  #update: Generator<void, void> | undefined;

  get hasStarted(): boolean {
    return this.#update !== undefined;
  }

  /** Indexes `collections`. It first finishes the work of an earlier call, which may continue too. */
  *follow(collections: Collections): Generator<void, void> {
    if (this.#update !== undefined) yield* this.#update;
    this.#update = this.#apply(this.#collections, collections);
    this.#collections = collections;
    yield* this.#update;
  }

  /**
   * Takes a step for each difference between `collections` and the indexed ones. Call it once
   * {@link follow} has finished. The result is valid until the next call of that.
   */
  *finderIn(collections: Collections): Generator<void, ObjectFinder> {
    const finders: ObjectFinder[] = [];
    for (const kind of STAGED_KINDS) {
      finders.push(yield* this.#finderOfKind(kind, collections.get(kind)));
    }
    return (host) => finders.flatMap((find) => find(host));
  }

  *#finderOfKind(kind: string, collection: Collection | undefined): Generator<void, ObjectFinder> {
    const outdated = new Set<string>();
    const added = new Multimap();
    for (const { name, after } of changesOf(this.#collections.get(kind), collection)) {
      outdated.add(name);
      for (const host of indexedHosts(kind, after)) added.add(host, name);
      yield;
    }
    const prefix = keyOf({ kind, name: "" });
    return (host) => {
      const named = host.startsWith(prefix) ? [host.slice(prefix.length)] : [];
      const unchanged = this.#names.get(kind)!.get(host).difference(outdated);
      return [...named, ...unchanged, ...added.get(host)]
        .flatMap((name) => collection?.get(name) ?? [])
        .map((resource) => ({ kind, resource }));
    };
  }

  *#apply(from: Collections, to: Collections): Generator<void, void> {
    for (const [kind, names] of this.#names) {
      for (const { name, before, after } of changesOf(from.get(kind), to.get(kind))) {
        for (const host of indexedHosts(kind, before)) names.delete(host, name);
        for (const host of indexedHosts(kind, after)) names.add(host, name);
        yield;
      }
    }
  }
}

/** Omits the object's own name, by which its collection finds it. That halves the index. */
function indexedHosts(kind: string, resource: Resource | undefined): string[] {
  if (resource === undefined) return [];
  const own = keyOf({ kind, name: resource.name });
  return readHostsOf({ kind, resource }).filter((host) => host !== own);
}
