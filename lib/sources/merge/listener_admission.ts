/** Decides which changed entries of one update may be served, for `address_collisions.ts`. No I/O. */
import {
  type AddressUser,
  continues,
  findRival,
  groupKeyOf,
  type Listener,
  listenerKey,
  rivalKeysOf,
} from "../../base/model/address_collision.ts";
import type { Resource } from "../../base/model/resource.ts";
import { Multimap } from "../../base/util/indexes/multimap.ts";
import { addressUserOf, listenersOfEntry } from "../../core/snapshot/address_user.ts";
import type { Collection } from "../../core/snapshot/collection.ts";
import { hostsOfEntry } from "../../core/snapshot/entry_hosts.ts";

export interface Obstacle {
  readonly listener: Listener;
  readonly service: AddressUser;
  /** The name of the entry that has the listener. */
  readonly rival: string;
}

/** Returns the names of the entries, by listener. */
export function indexListeners(entries: Collection): Multimap {
  const index = new Multimap();
  for (const entry of entries) {
    for (const key of indexKeysOf(entry)) index.add(key, entry.name);
  }
  return index;
}

function indexKeysOf(entry: Resource): string[] {
  return listenersOfEntry(entry).map(listenerKey).flatMap((key) => [key, groupKeyOf(key)]);
}

/** Applies the changes of one update to the index of the served entries. */
export class ListenerAdmission {
  readonly #index: Multimap;
  readonly #before: Collection;
  /** The versions that have replaced those of `before`. Undefined stands for a removal. */
  readonly #replaced = new Map<string, Resource | undefined>();
  /** The entries that have given up each listener in this update. */
  readonly #former = new Multimap<Resource>();

  constructor(index: Multimap, before: Collection) {
    this.#index = index;
    this.#before = before;
  }

  servedAs(name: string): Resource | undefined {
    return this.#replaced.has(name) ? this.#replaced.get(name) : this.#before.get(name);
  }

  remove(name: string): void {
    const entry = this.servedAs(name);
    this.#replaced.set(name, undefined);
    for (const key of entry ? indexKeysOf(entry) : []) {
      this.#index.delete(key, name);
      this.#former.add(key, entry!);
    }
  }

  /** Returns the changes that are blocked, by name. */
  admitAll(changed: readonly Resource[]): Map<string, Obstacle> {
    // The old versions make room first, so that the order of the names decides nothing.
    for (const { name } of changed) this.remove(name);
    const blocked = new Map<string, Obstacle>();
    const newcomers = changed.flatMap((entry) => {
      const listeners = listenersOfEntry(entry);
      const gained = listeners.filter((one) => !this.#hasHad(entry, one));
      // An edit that is blocked keeps these, so no other entry may take them meanwhile.
      const kept = gained.length === 0 ? entry : this.#fallbackOf(entry);
      if (kept !== undefined) this.#add(kept);
      return gained.length === 0 ? [] : { entry, gained };
    });
    for (const { entry, gained } of newcomers) {
      const obstacle = this.#findObstacle(entry, gained);
      if (obstacle !== undefined) blocked.set(entry.name, obstacle);
      else {
        this.remove(entry.name);
        this.#add(entry);
      }
    }
    return blocked;
  }

  #hasHad(entry: Resource, listener: Listener): boolean {
    return this.#former.get(listenerKey(listener)).values()
      .some((old) => continues(addressUserOf(entry), addressUserOf(old)));
  }

  /** An old version with other hosts cannot stay, because another entry may have those now. */
  #fallbackOf(entry: Resource): Resource | undefined {
    const old = this.#before.get(entry.name);
    return old && hostsOfEntry(old).join() === hostsOfEntry(entry).join() ? old : undefined;
  }

  #findObstacle(entry: Resource, gained: readonly Listener[]): Obstacle | undefined {
    for (const listener of gained) {
      const names = rivalKeysOf(listenerKey(listener)).flatMap((key) => [...this.#index.get(key)]);
      const others = new Set(names.filter((name) => name !== entry.name));
      if (others.size === 0) continue;
      const service = addressUserOf(entry);
      const describe = (name: string) => addressUserOf(this.servedAs(name)!);
      const rival = findRival(listener, service, others, describe);
      if (rival !== undefined) return { listener, service, rival };
    }
    return undefined;
  }

  #add(entry: Resource): void {
    this.#replaced.set(entry.name, entry);
    for (const key of indexKeysOf(entry)) this.#index.add(key, entry.name);
  }
}
