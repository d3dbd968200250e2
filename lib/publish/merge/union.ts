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
 * are added to the winner. With `mergeSameName`, so are those of an entry that loses its name.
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
  ruleFinding,
  sameAddressFindings,
} from "./conflict_findings.ts";
import { KindUnion } from "./kind_union.ts";
import { NamespaceLimits } from "./namespace_limits.ts";
import { MERGE_BOUNDS, type MergeBounds } from "./merge_group.ts";
import type { BlockedEntries, Loss, MergeSource } from "./offer.ts";
import { LOCAL_PART } from "../source_states.ts";
import { Multimap } from "../../base/indexes/multimap.ts";
import type { Resource } from "../../model/resource.ts";
import { MergeGroups } from "./merge_groups.ts";
import { type JoinerRule, JoinerRules } from "./joiner_rules.ts";
import { RULE_KINDS } from "../../model/shared_hosts.ts";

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
export interface Hidden extends Loss {
  readonly kind: string;
  readonly name: string;
}

/** Maximum number of findings listed per rule. The rest are only counted. */
const MAX_FINDINGS = 50;

/** The only kind that can have host conflicts. */
const KIND_WITH_HOSTS = "ServiceEntry";

const EMPTY = Collection.empty(MCP_RESOURCE_TYPE_URL);

/** The merged resources of all sources. */
export class Union {
  readonly groups: MergeGroups = new MergeGroups();
  readonly #rules = new Map(RULE_KINDS.map((kind) => [kind, new JoinerRules(kind, this.groups)]));
  readonly #sources = new Map<string, MergeSource>();
  readonly #limits = new NamespaceLimits();
  readonly #kinds: ReadonlyMap<string, KindUnion>;
  #served: ReadonlyMap<string, Collection> | undefined;
  #collections: ReadonlyMap<string, Collection>;
  #lastOrder = 0;
  #losers: ReadonlySet<string> = new Set();
  #hidden: Multimap<Hidden> | undefined;
  #overlaps: readonly Overlap[] | undefined;

  constructor({ merge, served, bounds = MERGE_BOUNDS }: UnionOptions) {
    const hosts = { merge, limits: this.#limits, groups: this.groups, bounds };
    this.#kinds = new Map(
      KINDS.map(({ kind }) => [kind, new KindUnion(kind === KIND_WITH_HOSTS ? { hosts } : {})]),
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
      const sent = collections?.get(kind) ?? EMPTY;
      union.set(entry, this.#rules.get(kind)?.set(entry, sent) ?? sent, this.#served?.get(kind));
    }
    this.#afterChange();
    if (collections !== undefined) return;
    for (const rules of this.#rules.values()) rules.delete(entry);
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
  allow(source: string, namespaces: readonly string[], isConfined = false): boolean {
    const known = this.#sources.get(source);
    const hasNewLimits = this.#limits.set(source, namespaces);
    const hasNewConfinement = this.#limits.setConfined(source, isConfined);
    if (!(hasNewLimits || hasNewConfinement) || known === undefined) return false;
    const before = this.collections;
    for (const union of this.#kinds.values()) union.updateLimits(known);
    this.#afterChange();
    return this.collections !== before;
  }

  /** Sets how entries with the same hosts but different sources are handled. */
  setMerge(merge: MergeMode, sameName = false): void {
    for (const union of this.#kinds.values()) {
      union.setMerge(merge, sameName && merge === "endpoints");
    }
    this.#afterChange();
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
      ...this.#differingRules(this.#sources.values()).take(MAX_FINDINGS).map(ruleFinding),
      ...this.groups.all().flatMap(sameAddressFindings).take(MAX_FINDINGS),
    ];
  }

  /** Counts all conflicts by pair of sources. The result is cached until the union changes. */
  overlaps(): readonly Overlap[] {
    if (this.#overlaps !== undefined) return this.#overlaps;
    const pairs = new Map<string, Overlap & { equal: number; different: number }>();
    const count = (winner: MergeSource, loser: MergeSource, isEqual: boolean) => {
      const key = `${winner.order} ${loser.order}`;
      const pair = pairs.get(key) ??
        { winner: winner.name, loser: loser.name, equal: 0, different: 0 };
      pair[isEqual ? "equal" : "different"]++;
      pairs.set(key, pair);
    };
    for (const union of this.#kinds.values()) {
      for (const { owner, others } of union.nameConflicts(Infinity)) {
        for (const { source, resource } of others) {
          count(owner.source, source, owner.resource.version === resource.version);
        }
      }
      for (const { leader, offer } of union.hostConflicts(Infinity)) {
        count(leader.source, offer.source, false);
      }
    }
    for (const { owner, source } of this.#differingRules(this.#sources.values())) {
      count(owner, source, false);
    }
    return this.#overlaps = [...pairs.values()];
  }

  /** Returns a source's resources that lost a conflict, unless an identical one is served. */
  hidden(source: string): Iterable<Hidden> {
    const known = this.#sources.get(source);
    const rules = this.#differingRules(known ? [known] : []).map(hiddenRule);
    return [...(this.#hidden ??= this.#findHidden()).get(source), ...rules];
  }

  /** Returns the conflict that a source would lose with this resource. It is not served yet. */
  predict(
    name: string,
    kind: string,
    resource: Resource,
    blocked: BlockedEntries = () => undefined,
  ): Hidden | undefined {
    const source = this.#sources.get(name) ?? { name, order: this.#lastOrder + 1 };
    const rule = this.#rules.get(kind)?.judge({ source, resource });
    if (rule !== undefined) return rule.differs ? hiddenRule(rule) : undefined;
    const loss = this.#kinds.get(kind)?.predict({ source, resource }, blocked);
    return loss && { kind, name: resource.name, ...loss };
  }

  /** Returns the sources whose {@link hidden} resources may have changed since the last call. */
  takeAffected(): ReadonlySet<string> {
    const before = this.#losers;
    const byRule = this.#differingRules(this.#sources.values()).map(({ source }) => source.name);
    this.#losers = new Set([...(this.#hidden ??= this.#findHidden()).keys(), ...byRule]);
    return before.union(this.#losers);
  }

  #afterChange(): void {
    for (const source of this.groups.takeChangedJoiners()) {
      for (const [kind, rules] of this.#rules) {
        this.#kinds.get(kind)!.set(source, rules.update(source), this.#served?.get(kind));
      }
    }
    this.#overlaps = this.#hidden = undefined;
  }

  *#differingRules(sources: Iterable<MergeSource>): Generator<JoinerRule, void> {
    for (const source of sources) {
      for (const rules of this.#rules.values()) yield* rules.differing(source);
    }
  }

  #findHidden(): Multimap<Hidden> {
    const bySource = new Multimap<Hidden>();
    for (const [kind, union] of this.#kinds) {
      for (const { name, owner, others } of union.nameConflicts(Infinity)) {
        for (const other of others) {
          if (other.resource.version === owner.resource.version) continue;
          bySource.add(other.source.name, { kind, name, ...union.lossOf(other, owner.source) });
        }
      }
      for (const { offer, host, leader } of union.hostConflicts(Infinity)) {
        const loss = union.lossOf(offer, leader.source, host);
        for (const source of [offer.source, ...union.copiesOf(offer)]) {
          bySource.add(source.name, { kind, name: offer.resource.name, ...loss });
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
    return [...this.#kinds.get(kind)?.contested() ?? [], ...this.#rules.get(kind)?.names() ?? []];
  }

  #more(rule: string, countOf: (union: KindUnion) => number): readonly Finding[] {
    const count = [...this.#kinds.values()].reduce((sum, union) => sum + countOf(union), 0);
    return count > MAX_FINDINGS ? [moreFindings(rule, count - MAX_FINDINGS)] : [];
  }

  #collect(): ReadonlyMap<string, Collection> {
    return new Map(Array.from(this.#kinds, ([kind, { collection }]) => [kind, collection]));
  }
}

function hiddenRule({ kind, resource, host, owner }: JoinerRule): Hidden {
  const reason = `the owner of the shared host ${host} decides its rules, and has no equal ${kind}`;
  const remedy = "use the same rules at every site, or remove this one";
  return { kind, name: resource.name, host, winner: owner.name, cause: { reason, remedy } };
}
