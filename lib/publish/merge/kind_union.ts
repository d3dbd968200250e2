/**
 * Merges the resources of one kind from several sources.
 *
 * @module
 */
import type { Resource } from "../../model/resource.ts";
import type { MergeMode } from "../../model/settings.ts";
import { MCP_RESOURCE_TYPE_URL } from "../../model/kind.ts";
import { Collection } from "../../snapshot/collection.ts";
import { HostConflictResolver, type HostContestOptions } from "./host_conflict_resolver.ts";
import type { Offer, Part } from "./offer.ts";
import type { Refusal } from "./refusal.ts";

export interface KindUnionOptions {
  /** Options for resolving host conflicts. Absent if the kind has no hosts. */
  readonly hosts?: HostContestOptions;
}

/** A resource name that several sources offer. */
export interface NameContest {
  readonly name: string;
  readonly holder: Offer;
  /** The offers that are ignored. */
  readonly others: readonly Offer[];
}

interface Share {
  readonly part: Part;
  readonly collection: Collection;
}

const NOTHING = Collection.empty(MCP_RESOURCE_TYPE_URL);

/**
 * The union of one kind. If only one source has resources of the kind, its collection is used as
 * is, without being inspected.
 */
export class KindUnion {
  /** The non-empty collections, in source order. */
  #shares: readonly Share[] = [];
  #collection = NOTHING;
  /** The winning source of each contested name. */
  readonly #holders = new Map<string, Part>();
  readonly #hosts: HostConflictResolver | undefined;

  constructor({ hosts }: KindUnionOptions) {
    this.#hosts = hosts && new HostConflictResolver(hosts);
  }

  /** The merged collection. */
  get collection(): Collection {
    return this.#collection;
  }

  /** The number of names that several sources offer. */
  get contestedNames(): number {
    return this.#holders.size;
  }

  /** Returns the names that several sources offer. */
  contested(): IterableIterator<string> {
    return this.#holders.keys();
  }

  /** The number of entries that are not served because another source owns one of their hosts. */
  get contestedHosts(): number {
    return this.#hosts?.refused ?? 0;
  }

  /** Returns up to `limit` name conflicts. */
  nameContests(limit: number): readonly NameContest[] {
    return Array.from(this.#holders.entries().take(limit), ([name, part]): NameContest => {
      const offers = this.#offers(name);
      const holder = offers.find((offer) => offer.part === part)!;
      return { name, holder, others: offers.filter((offer) => offer !== holder) };
    });
  }

  /** Returns up to `limit` entries that are not served because of a host conflict. */
  refusals(limit: number): readonly Refusal[] {
    return this.#hosts?.refusals(limit) ?? [];
  }

  /** Returns the source whose resource is served under a name. */
  owner(name: string): Part | undefined {
    if (this.#collection.get(name) === undefined) return undefined;
    return this.#holders.get(name) ?? this.#offers(name)[0]?.part;
  }

  /**
   * Replaces a source's collection. `served` is the collection served before a restart, passed for
   * as long as it decides ownership.
   */
  set(part: Part, next: Collection, served?: Collection): void {
    const before = this.#shares.find((share) => share.part === part)?.collection ?? NOTHING;
    if (next === before || (next.size === 0 && before.size === 0)) return;
    const others = this.#shares.filter((share) => share.part !== part);
    const updated: Share = { part, collection: next };
    this.#shares = next.size === 0
      ? others
      : [...others, updated].sort((a, b) => a.part.order - b.part.order);
    if (this.#shares.length < 2) return this.#takeWhole();
    if (before === NOTHING && others.length === 1) this.#hosts?.reset(offersOf(others[0]!));
    const { changed, removed } = next.diff(before);
    const names = [...changed.map(({ name }) => name), ...removed];
    this.#change(names, part, served);
  }

  /** Sets the merge mode and applies it. */
  setMerge(merge: MergeMode): void {
    if (this.#hosts === undefined) return;
    this.#hosts.setMode(merge);
    if (this.#shares.length > 1) this.#patch(this.#hosts.resolve());
  }

  /** Resolves host conflicts again after a source's allowed namespaces changed. */
  relimit(part: Part): void {
    if (this.#hosts === undefined || this.#shares.length < 2) return;
    this.#hosts.relimit(part);
    this.#patch(this.#hosts.resolve());
  }

  /** Handles the case of at most one source, which has no conflicts. */
  #takeWhole(): void {
    this.#holders.clear();
    this.#hosts?.reset([]);
    const whole = this.#shares[0]?.collection ?? NOTHING;
    if (whole.version !== this.#collection.version) this.#collection = whole;
  }

  #change(names: readonly string[], part: Part, served: Collection | undefined): void {
    const results = new Map<string, Resource | undefined>();
    for (const name of names) {
      const offer = this.#winner(name, part, served);
      if (this.#hosts === undefined) results.set(name, offer?.resource);
      else this.#hosts.put(name, offer);
    }
    this.#patch(this.#hosts?.resolve(served) ?? results);
  }

  #patch(results: ReadonlyMap<string, Resource | undefined>): void {
    const changed: Resource[] = [];
    const removed: string[] = [];
    for (const [name, resource] of results) {
      if (resource === undefined) removed.push(name);
      else changed.push(resource);
    }
    this.#collection = this.#collection.patch(changed, removed);
  }

  /**
   * Returns the winning offer for a name that the source `changed` has added, updated or removed.
   */
  #winner(name: string, changed: Part, served: Collection | undefined): Offer | undefined {
    const offers = this.#offers(name);
    if (offers.length < 2) {
      this.#holders.delete(name);
      return offers[0];
    }
    // If the name was not contested before, the other source was its sole owner.
    const had = this.#holders.get(name) ?? offers.find(({ part }) => part !== changed)!.part;
    const winner = chooseHolder(offers, had, served?.get(name)?.version);
    this.#holders.set(name, winner.part);
    return winner;
  }

  /** Returns the offers for a name, in source order. */
  #offers(name: string): Offer[] {
    return this.#shares.flatMap(({ part, collection }): Offer[] => {
      const resource = collection.get(name);
      return resource === undefined ? [] : [{ part, resource }];
    });
  }
}

/**
 * Picks the winner of a name: the local configuration, then the version served before a restart,
 * then the current owner, then source order.
 */
function chooseHolder(
  offers: readonly Offer[],
  had: Part,
  served: string | undefined,
): Offer {
  const first = offers[0]!;
  if (first.part.order === 0) return first;
  const asServed = offers.filter(({ resource }) => resource.version === served);
  const candidates = asServed.length > 0 ? asServed : offers;
  return candidates.find(({ part }) => part === had) ?? candidates[0]!;
}

function* offersOf({ part, collection }: Share): Iterable<Offer> {
  for (const resource of collection) yield { part, resource };
}
