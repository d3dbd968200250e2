/** Tracks which resources of a type a peer subscribes to: by wildcard, by name or both. */
import type { Resource } from "../model/resource.ts";
import type { Collection } from "../snapshot/collection.ts";
import type { NameFilter } from "./initial_versions.ts";

/** The resource name that subscribes to all resources. */
export const WILDCARD = "*";

/** The effect of a request on the subscribed set. */
export interface SubscriptionChange {
  /** Whether the set gained resources. */
  readonly grown: boolean;
  /** Whether the set lost resources. */
  readonly shrunk: boolean;
  /** The names that were not subscribed before. */
  readonly added: readonly string[];
}

const UNCHANGED: SubscriptionChange = { grown: false, shrunk: false, added: [] };

/** Selections cached by name list and collection. Streams given the same list object share them. */
const selections = new WeakMap<readonly string[], WeakMap<Collection, Collection>>();

/** A peer's subscribed names, with the cached selection from the latest collection. */
export class SubscribedResources implements NameFilter {
  readonly #empty: Collection;
  readonly #wildcardAllowed: boolean;
  readonly #names = new Set<string>();
  #wildcard = false;
  #characters = 0;
  /** Whether the peer has ever sent names. After that, an empty list means none instead of all. */
  #explicit = false;
  /** The last list received. Cleared when the set changes in any other way. */
  #listed: readonly string[] | undefined;
  #from: Collection | undefined;
  #selected: Collection | undefined;
  #dirty = new Set<string>();
  /** Names unsubscribed since the last call to {@link clearUnsubscribed}. */
  readonly #unsubscribed = new Set<string>();
  #droppedWildcard = false;

  constructor(options: { readonly empty: Collection; readonly wildcardAllowed: boolean }) {
    this.#empty = options.empty;
    this.#wildcardAllowed = options.wildcardAllowed;
  }

  /** Whether the peer subscribes to all resources. */
  get wildcard(): boolean {
    return this.#wildcard;
  }

  /** The subscribed names, excluding the wildcard. */
  get names(): ReadonlySet<string> {
    return this.#names;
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

  /** Replaces the set with the names of a state-of-the-world request. */
  replace(list: readonly string[]): SubscriptionChange {
    if (sameList(list, this.#listed)) return UNCHANGED;
    if (list.length > 0) this.#explicit = true;
    const wildcard = list.length === 0 ? !this.#explicit : list.includes(WILDCARD);
    const wanted = new Set(list);
    const before = this.#wildcard;
    const widened = this.#setWildcard(wildcard) && this.#wildcard;
    let shrunk = before && !this.#wildcard;
    for (const name of [...this.#names]) {
      if (!wanted.has(name)) shrunk = this.remove(name) || shrunk;
    }
    const added: string[] = [];
    for (const name of wanted) if (name !== WILDCARD && this.add(name)) added.push(name);
    this.#listed = list;
    const grown = (widened || added.length > 0) && !(before && this.#wildcard);
    return { grown, shrunk: shrunk && !this.#wildcard, added };
  }

  /** Records that the set consists of exactly this list, so that its selection can be shared. */
  shareList(list: readonly string[]): void {
    this.#listed = list;
  }

  /** Subscribes to a name or the wildcard. Returns true if it was not subscribed before. */
  add(name: string): boolean {
    this.#explicit = true;
    this.#listed = undefined;
    if (name === WILDCARD && this.#wildcardAllowed) return this.#setWildcard(true);
    if (this.#names.has(name)) return false;
    this.#names.add(name);
    this.#characters += name.length;
    this.#dirty.add(name);
    this.#unsubscribed.delete(name);
    return true;
  }

  /** Unsubscribes from a name or the wildcard. Returns true if it was subscribed. */
  remove(name: string): boolean {
    this.#listed = undefined;
    if (name === WILDCARD && this.#wildcard) return this.#setWildcard(false);
    if (!this.#names.delete(name)) return false;
    this.#characters -= name.length;
    this.#dirty.add(name);
    if (!this.#wildcard) this.#unsubscribed.add(name);
    return true;
  }

  /**
   * Returns the subscribed resources of `all`. If the wildcard or the names cover everything,
   * returns `all` itself, which all streams share. Otherwise patches the previous selection.
   */
  select(all: Collection): Collection {
    if (this.#wildcard) return all;
    if (this.#from === all && this.#dirty.size === 0) return this.#selected!;
    const shared = this.#listed && (selections.get(this.#listed) ?? new WeakMap());
    const selected: Collection = shared?.get(all) ??
      (this.#coversAll(all) ? all : this.#patch(all));
    if (shared !== undefined) selections.set(this.#listed!, shared.set(all, selected));
    this.#dirty = new Set();
    this.#from = all;
    return this.#selected = selected;
  }

  /**
   * Whether the names are known to cover `all`, checked more cheaply than by selecting. This is
   * common because Envoy subscribes to the endpoints of every cluster.
   */
  #coversAll(all: Collection): boolean {
    const from = this.#from;
    if (this.#names.size < all.size) return false;
    if (from === undefined) {
      for (const { name } of all) if (!this.#names.has(name)) return false;
      return true;
    }
    return this.#selected === from && this.#dirty.size === 0 &&
      all.diff(from).changed.every(({ name }) => this.#names.has(name));
  }

  #patch(all: Collection): Collection {
    const stale = this.#dirty;
    if (this.#from !== undefined && this.#from !== all) {
      const { changed, removed } = all.diff(this.#from);
      for (const { name } of changed) if (this.#names.has(name)) stale.add(name);
      for (const name of removed) if (this.#names.has(name)) stale.add(name);
    }
    const changed: Resource[] = [];
    const removed: string[] = [];
    for (const name of stale) {
      const resource = this.#names.has(name) ? all.get(name) : undefined;
      if (resource === undefined) removed.push(name);
      else changed.push(resource);
    }
    const selected = (this.#selected ?? this.#empty).patch(changed, removed);
    return selected.size === all.size ? all : selected;
  }

  /**
   * Returns `collection` without the unsubscribed names. It must have contained only subscribed
   * names at the last call to {@link clearUnsubscribed}.
   */
  restrict(collection: Collection): Collection {
    if (this.#wildcard) return collection;
    if (!this.#droppedWildcard) return collection.patch([], this.#unsubscribed);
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
    this.#dirty = new Set(this.#names);
    return true;
  }
}

function sameList(a: readonly string[], b: readonly string[] | undefined): boolean {
  if (a === b) return true;
  return b !== undefined && a.length === b.length && a.every((name, i) => name === b[i]);
}
