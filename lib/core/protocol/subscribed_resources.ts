/** Tracks which resources of a type a peer subscribes to: by wildcard, by name or both. */
import type { Resource } from "../../base/model/resource.ts";
import type { Collection } from "../snapshot/collection.ts";
import type { NameFilter } from "./initial_versions.ts";
import { NameSet } from "./name_set.ts";
import { type RequestedNames, requestedNames, WILDCARD } from "./requested_names.ts";

/** The effect of a request on the subscribed set. */
export interface SubscriptionChange {
  /** Whether the set gained resources. */
  readonly grown: boolean;
  /** Whether the set lost resources. */
  readonly shrunk: boolean;
  /** The names that were not subscribed before. Never changed. */
  readonly added: ReadonlySet<string>;
}

const UNCHANGED: SubscriptionChange = { grown: false, shrunk: false, added: new Set() };

/** A peer's subscribed names, with the cached selection from the latest collection. */
export class SubscribedResources implements NameFilter {
  readonly #wildcardAllowed: boolean;
  readonly #names = new NameSet();
  #wildcard = false;
  #characters = 0;
  /** Whether the peer has ever sent names. After that, an empty list means none instead of all. */
  #explicit = false;
  /** The last list received. Cleared when the set changes in any other way. */
  #listed: RequestedNames | undefined;
  #from: Collection | undefined;
  #selected: Collection | undefined;
  /** Names added or removed since `#selected` was computed. Not tracked before that. */
  readonly #dirty = new NameSet();
  /** Names unsubscribed since the last call to {@link clearUnsubscribed}. */
  readonly #unsubscribed = new NameSet();
  #droppedWildcard = false;

  constructor(options: { readonly wildcardAllowed: boolean }) {
    this.#wildcardAllowed = options.wildcardAllowed;
  }

  /** Whether the peer subscribes to all resources. */
  get wildcard(): boolean {
    return this.#wildcard;
  }

  /** The subscribed names, excluding the wildcard. The result is outdated after a change. */
  get names(): ReadonlySet<string> {
    return this.#names.names;
  }

  /** The total length of the names, in characters. */
  get characters(): number {
    return this.#characters;
  }

  /** Whether the peer subscribes to nothing. */
  get empty(): boolean {
    return !this.#wildcard && this.#names.size === 0;
  }

  has(name: string): boolean {
    return this.#wildcard || this.#names.has(name);
  }

  /** Subscribes to everything, like a first request without names, if the type allows wildcards. */
  addLegacyWildcard(): void {
    if (this.#wildcardAllowed) this.#wildcard = true;
  }

  /** Returns the distinct names of a list, without subscribing to them. */
  read(list: readonly string[]): RequestedNames {
    return requestedNames(list, this.#listed);
  }

  /** Replaces the set with the names of a state-of-the-world request. */
  replace(list: readonly string[]): SubscriptionChange {
    const requested = this.read(list);
    if (requested === this.#listed) return UNCHANGED;
    if (list.length > 0) this.#explicit = true;
    const before = this.#wildcard;
    const widened = this.#setWildcard(list.length === 0 ? !this.#explicit : requested.wildcard) &&
      this.#wildcard;
    const removed = this.#names.names.difference(requested.names);
    for (const name of removed) this.#markRemoved(name);
    const added = this.#adopt(requested);
    const grown = (widened || added.size > 0) && !(before && this.#wildcard);
    return { grown, shrunk: !this.#wildcard && (before || removed.size > 0), added };
  }

  /** Subscribes to a name or the wildcard. Returns true if it was not subscribed before. */
  add(name: string): boolean {
    this.#explicit = true;
    this.#listed = undefined;
    if (name === WILDCARD && this.#wildcardAllowed) return this.#setWildcard(true);
    if (this.#names.has(name)) return false;
    this.#names.add(name);
    this.#characters += name.length;
    this.#markAdded(name);
    return true;
  }

  /** Unsubscribes from a name or the wildcard. Returns true if it was subscribed. */
  remove(name: string): boolean {
    this.#listed = undefined;
    if (name === WILDCARD && this.#wildcard) return this.#setWildcard(false);
    if (!this.#names.delete(name)) return false;
    this.#characters -= name.length;
    this.#markRemoved(name);
    return true;
  }

  /**
   * Returns the subscribed resources of `all`. If the wildcard or the names cover everything,
   * returns `all` itself, which all streams share. Otherwise patches the previous selection.
   */
  select(all: Collection): Collection {
    if (this.#wildcard) return all;
    if (this.#from === all && this.#dirty.size === 0) return this.#selected!;
    const shared = this.#listed?.selections;
    const selected = shared?.get(all) ??
      (this.#from === undefined ? all.pick(this.#names.names) : this.#patch(all, this.#from));
    shared?.set(all, selected);
    this.#dirty.clear();
    this.#from = all;
    return this.#selected = selected;
  }

  /** Derives the selection from the previous one, which was made from `from`. */
  #patch(all: Collection, from: Collection): Collection {
    const diff = from === all ? { changed: [], removed: [] } : all.diff(from);
    const changed: Resource[] = diff.changed.filter(({ name }) => this.#names.has(name));
    // Envoy subscribes to the endpoints of every cluster, so the names often cover everything.
    const coveredAll = this.#selected === from && this.#dirty.size === 0;
    if (coveredAll && changed.length === diff.changed.length) return all;
    const removed = diff.removed.filter((name) => this.#names.has(name));
    for (const name of this.#dirty.names) {
      const resource = this.#names.has(name) ? all.get(name) : undefined;
      if (resource === undefined) removed.push(name);
      else changed.push(resource);
    }
    const selected = this.#selected!.patch(changed, removed);
    return selected.size === all.size ? all : selected;
  }

  /**
   * Returns `collection` without the unsubscribed names. It must have contained only subscribed
   * names at the last call to {@link clearUnsubscribed}.
   */
  restrict(collection: Collection): Collection {
    if (this.#wildcard) return collection;
    if (!this.#droppedWildcard) return collection.patch([], this.#unsubscribed.names);
    const out: string[] = [];
    for (const { name } of collection) if (!this.#names.has(name)) out.push(name);
    return collection.patch([], out);
  }

  /** Forgets the unsubscribed names. Call after applying {@link restrict} to every collection. */
  clearUnsubscribed(): void {
    this.#unsubscribed.clear();
    this.#droppedWildcard = false;
  }

  /** Sets the wildcard flag. If it changed, resets the cached selection and returns true. */
  #setWildcard(wildcard: boolean): boolean {
    if (wildcard && !this.#wildcardAllowed) return false;
    if (wildcard === this.#wildcard) return false;
    this.#wildcard = wildcard;
    this.#droppedWildcard = !wildcard;
    this.#from = undefined;
    this.#selected = undefined;
    this.#dirty.clear();
    return true;
  }

  #markAdded(name: string): void {
    if (this.#selected !== undefined) this.#dirty.add(name);
    this.#unsubscribed.delete(name);
  }

  #markRemoved(name: string): void {
    if (this.#selected !== undefined) this.#dirty.add(name);
    if (!this.#wildcard) this.#unsubscribed.add(name);
  }

  /** Makes the set consist of exactly these names, and returns those that it lacked. */
  #adopt(requested: RequestedNames): ReadonlySet<string> {
    const { names, characters } = requested;
    const added = this.#names.size === 0 ? names : names.difference(this.#names.names);
    if (this.#selected !== undefined || this.#unsubscribed.size > 0) {
      for (const name of added) this.#markAdded(name);
    }
    this.#names.set(names);
    this.#characters = characters;
    this.#listed = requested;
    return added;
  }
}
