/**
 * Tracks the objects with tunnelled endpoints among the objects of one source or snapshot, and
 * indexes them by their endpoints' placeholder addresses (stand-ins). Few objects change at a time,
 * so only the changed objects of each new version are read.
 */
import { Multimap } from "../../../../base/util/indexes/multimap.ts";
import { keyOf } from "../../../../base/model/blocks.ts";
import { changesOf } from "../../../../core/snapshot/changes_of.ts";
import { TUNNEL_KINDS } from "../../../../sites/tunnel/marks.ts";
import { type HostUse, type TunnelledObject, tunnelledObjectOf } from "./stand_ins.ts";
import type { Collections } from "../../../../core/snapshot/collection.ts";

/** An object that has changed is in both lists. */
export interface ObjectChanges {
  readonly removed: readonly TunnelledObject[];
  readonly added: readonly TunnelledObject[];
}

export class TunnelledSet {
  #collections: Collections | undefined;
  readonly #objects = new Map<string, TunnelledObject>();
  readonly #byStandIn = new Multimap<TunnelledObject>();

  get size(): number {
    return this.#objects.size;
  }

  /** An object that has not changed keeps its identity. */
  objects(): MapIterator<TunnelledObject> {
    return this.#objects.values();
  }

  standIns(): Iterable<string> {
    return this.#byStandIn.keys();
  }

  /** `key` comes from `keyOf`. */
  get(key: string): TunnelledObject | undefined {
    return this.#objects.get(key);
  }

  withStandIn(standIn: string): ReadonlySet<TunnelledObject> {
    return this.#byStandIn.get(standIn);
  }

  /** Takes the next version, in steps. Calls must not overlap. */
  *follow(collections: Collections | undefined): Generator<void, ObjectChanges> {
    const removed: TunnelledObject[] = [];
    const added: TunnelledObject[] = [];
    for (const kind of TUNNEL_KINDS) {
      const changes = changesOf(this.#collections?.get(kind), collections?.get(kind));
      for (const { name, after } of changes) {
        const key = keyOf({ kind, name });
        const old = this.#objects.get(key);
        const object = after && tunnelledObjectOf(kind, after);
        this.#replace(key, old, object);
        if (old !== undefined) removed.push(old);
        if (object !== undefined) added.push(object);
        yield;
      }
    }
    this.#collections = collections;
    return { removed, added };
  }

  #replace(key: string, old?: TunnelledObject, object?: TunnelledObject): void {
    for (const standIn of old?.hosts.keys() ?? []) this.#byStandIn.delete(standIn, old!);
    for (const standIn of object?.hosts.keys() ?? []) this.#byStandIn.add(standIn, object!);
    if (object === undefined) this.#objects.delete(key);
    else this.#objects.set(key, object);
  }
}

/** Returns the stand-ins whose use has changed, and not those of a shared entry's other sites. */
export function changedStandIns({ removed, added }: ObjectChanges): string[] {
  const describe = (objects: readonly TunnelledObject[]): Map<string, HostUse> =>
    new Map(objects.flatMap(({ hosts }) => Array.from(hosts.values(), (use) => [use.id, use])));
  const before = describe(removed);
  const after = describe(added);
  return [
    ...before.values().filter(({ id }) => !after.has(id)),
    ...after.values().filter(({ id }) => !before.has(id)),
  ].map(({ standIn }) => standIn);
}
