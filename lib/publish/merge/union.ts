/**
 * Merges the local configuration and remote sources into one set of collections. The merge is pure
 * and incremental: the cost of an update is proportional to the change.
 *
 * If several sources offer the same kind, namespace and name, the local configuration always wins,
 * because an operator wrote it. Otherwise the first source to claim the name keeps it until it
 * withdraws it, and then the next source in order takes over. A losing resource claims no hosts.
 *
 * If ServiceEntries with different names and sources claim the same host, local entries win, and
 * otherwise the first to claim it. The loser is not served. With `merge: endpoints`, its endpoints
 * are added to the winner.
 *
 * A source restricted to certain namespaces cannot affect the hosts of entries elsewhere. It loses
 * such a host to a source that may also write to its namespaces, and its endpoints are not merged
 * into such entries.
 */
import type { Finding } from "../../model/finding.ts";
import { KINDS, MCP_RESOURCE_TYPE_URL } from "../../model/kind.ts";
import type { MergeMode } from "../../model/settings.ts";
import { Collection } from "../../snapshot/collection.ts";
import {
  CONTESTED_HOST_RULE,
  CONTESTED_NAME_RULE,
  hostFinding,
  moreFindings,
  nameFinding,
} from "./conflict_findings.ts";
import { KindUnion } from "./kind_union.ts";
import { NamespaceLimits } from "./namespace_limits.ts";
import { MERGE_BOUNDS, type MergeBounds } from "./merge_group.ts";
import type { MergeSource, Offer } from "./offer.ts";
import { LOCAL_PART } from "../source_states.ts";
import { Multimap } from "../../base/indexes/multimap.ts";
import type { Resource } from "../../model/resource.ts";

export interface UnionOptions {
  readonly merge: MergeMode;
  /**
   * The previously served collections by kind, for example from a stored snapshot. They decide
   * ownership until {@link Union.finishRestore} is called or an existing source changes.
   */
  readonly served?: ReadonlyMap<string, Collection>;
  /** Limits on what can be merged into one entry. Default: {@link MERGE_BOUNDS}. */
  readonly bounds?: MergeBounds;
}

/** Counts a source's resources that are not served because another owns their name or host. */
export interface Overlap {
  readonly winner: string;
  readonly loser: string;
  /** The number of those resources that are identical to the winner's. */
  readonly equal: number;
  readonly different: number;
}

/** A resource that is not served because another source owns its name, or else its `host`. */
export interface Hidden {
  readonly kind: string;
  readonly name: string;
  readonly host?: string;
  readonly winner: string;
}

/** Maximum number of findings listed per rule. The rest are only counted. */
const MAX_FINDINGS = 50;

/** The only kind that can have host conflicts. */
const KIND_WITH_HOSTS = "ServiceEntry";

const EMPTY = Collection.empty(MCP_RESOURCE_TYPE_URL);

/** The merged resources of all sources. */
export class Union {
  readonly #sources = new Map<string, MergeSource>();
  readonly #limits = new NamespaceLimits();
  readonly #kinds: ReadonlyMap<string, KindUnion>;
  #served: ReadonlyMap<string, Collection> | undefined;
  #collections: ReadonlyMap<string, Collection>;
  #lastOrder = 0;
  #hidden: Multimap<Hidden> | undefined;
  #overlaps: readonly Overlap[] | undefined;

  constructor({ merge, served, bounds = MERGE_BOUNDS }: UnionOptions) {
    this.#kinds = new Map(
      KINDS.map(({ kind }) => [
        kind,
        new KindUnion(
          kind === KIND_WITH_HOSTS ? { hosts: { merge, limits: this.#limits, bounds } } : {},
        ),
      ]),
    );
    this.#served = served;
    this.#collections = this.#collect();
  }

  /**
   * The merged collections, for every Kubernetes kind. Each collection and the map itself keep
   * their identity while unchanged. If only one source has a kind, the collection is that source's
   * own object.
   */
  get collections(): ReadonlyMap<string, Collection> {
    const isSame = [...this.#kinds].every(([kind, { collection }]) =>
      collection === this.#collections.get(kind)
    );
    return isSame ? this.#collections : this.#collections = this.#collect();
  }

  /** Whether the local configuration is the only source. */
  get isOwn(): boolean {
    return this.#sources.keys().every((source) => source === LOCAL_PART);
  }

  /**
   * Replaces a source's collections. Missing kinds are empty. The source named "" is the local
   * configuration, and the others rank in order of arrival. Passing undefined removes the source
   * and its rank. Throws a TypeError for an unknown kind.
   */
  set(source: string, collections: ReadonlyMap<string, Collection> | undefined): void {
    for (const kind of collections?.keys() ?? []) {
      if (!this.#kinds.has(kind)) throw new TypeError(`unknown kind ${kind}`);
    }
    const known = this.#sources.get(source);
    if (known !== undefined) this.finishRestore();
    else if (collections === undefined) return;
    const entry = known ?? { name: source, order: source === LOCAL_PART ? 0 : ++this.#lastOrder };
    if (collections === undefined) this.#sources.delete(source);
    else this.#sources.set(source, entry);
    for (const [kind, union] of this.#kinds) {
      union.set(entry, collections?.get(kind) ?? EMPTY, this.#served?.get(kind));
    }
    this.#overlaps = this.#hidden = undefined;
  }

  /**
   * Signals that every source from before the restart has been set. The previously served
   * collections then stop deciding ownership.
   */
  finishRestore(): void {
    this.#served = undefined;
  }

  /**
   * Sets the namespace patterns that a source may write to. An empty list allows all, which is the
   * default. The patterns can be set before the source is added, and outlive its removal. Throws a
   * TypeError on an attempt to restrict the local configuration (the source ""). Returns true if the
   * merged collections changed.
   */
  allow(source: string, namespaces: readonly string[]): boolean {
    const known = this.#sources.get(source);
    if (!this.#limits.set(source, namespaces) || known === undefined) return false;
    const before = this.collections;
    for (const union of this.#kinds.values()) union.updateLimits(known);
    this.#overlaps = this.#hidden = undefined;
    return this.collections !== before;
  }

  /** Sets how entries with the same hosts but different names and sources are handled. */
  setMerge(merge: MergeMode): void {
    for (const union of this.#kinds.values()) union.setMerge(merge);
    this.#overlaps = this.#hidden = undefined;
  }

  /**
   * Returns the name and host conflicts, oldest first: up to 50 of each, then a count of the rest.
   */
  findings(): readonly Finding[] {
    const names = [...this.#kinds].flatMap(([kind, union]) =>
      union.nameConflicts(MAX_FINDINGS).map((conflict) => nameFinding(kind, conflict))
    ).slice(0, MAX_FINDINGS);
    const hosts = [...this.#kinds.values()].flatMap((union) =>
      union.hostConflicts(MAX_FINDINGS).map(hostFinding)
    );
    return [
      ...names,
      ...this.#more(CONTESTED_NAME_RULE, (union) => union.contestedNames),
      ...hosts,
      ...this.#more(CONTESTED_HOST_RULE, (union) => union.contestedHosts),
    ];
  }

  /** Counts all conflicts by pair of sources. The result is cached until the union changes. */
  overlaps(): readonly Overlap[] {
    if (this.#overlaps !== undefined) return this.#overlaps;
    const pairs = new Map<string, Overlap & { equal: number; different: number }>();
    const count = (served: Offer, hidden: Offer) => {
      const key = `${served.source.order} ${hidden.source.order}`;
      const pair = pairs.get(key) ??
        { winner: served.source.name, loser: hidden.source.name, equal: 0, different: 0 };
      pair[served.resource.version === hidden.resource.version ? "equal" : "different"]++;
      pairs.set(key, pair);
    };
    for (const union of this.#kinds.values()) {
      for (const { owner, others } of union.nameConflicts(Infinity)) {
        for (const other of others) count(owner, other);
      }
      for (const { leader, offer } of union.hostConflicts(Infinity)) count(leader, offer);
    }
    return this.#overlaps = [...pairs.values()];
  }

  /** Returns a source's resources that lost a conflict, unless an identical one is served. */
  hidden(source: string): Iterable<Hidden> {
    return (this.#hidden ??= this.#findHidden()).get(source);
  }

  /** Returns the conflict that a source would lose with this resource. Changes nothing. */
  predict(name: string, kind: string, resource: Resource): Hidden | undefined {
    const source = this.#sources.get(name) ?? { name, order: this.#lastOrder + 1 };
    const conflict = this.#kinds.get(kind)?.predict({ source, resource });
    return conflict && { kind, name: resource.name, ...conflict };
  }

  #findHidden(): Multimap<Hidden> {
    const bySource = new Multimap<Hidden>();
    for (const [kind, union] of this.#kinds) {
      const identical = new Multimap();
      for (const { name, owner, others } of union.nameConflicts(Infinity)) {
        for (const { source, resource } of others) {
          if (resource.version === owner.resource.version) identical.add(name, source.name);
          else bySource.add(source.name, { kind, name, winner: owner.source.name });
        }
      }
      for (const { offer, host, leader } of union.hostConflicts(Infinity)) {
        const { name } = offer.resource;
        for (const source of [offer.source.name, ...identical.get(name)]) {
          bySource.add(source, { kind, name, host, winner: leader.source.name });
        }
      }
    }
    return bySource;
  }

  /** Returns the source served under this name, if any. For a merged entry, it is the leader's. */
  owner(kind: string, name: string): string | undefined {
    return this.#kinds.get(kind)?.owner(name)?.name;
  }

  /** Returns the names of a kind that several sources offer. */
  contested(kind: string): Iterable<string> {
    return this.#kinds.get(kind)?.contested() ?? [];
  }

  #more(rule: string, countOf: (union: KindUnion) => number): readonly Finding[] {
    const count = [...this.#kinds.values()].reduce((sum, union) => sum + countOf(union), 0);
    return count > MAX_FINDINGS ? [moreFindings(rule, count - MAX_FINDINGS)] : [];
  }

  #collect(): ReadonlyMap<string, Collection> {
    return new Map(Array.from(this.#kinds, ([kind, { collection }]) => [kind, collection]));
  }
}
