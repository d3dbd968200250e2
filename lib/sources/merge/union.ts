/**
 * Merges the local configuration and remote sources into one set of collections. The merge has no
 * I/O, and the cost of an update is proportional to the hosts and names that it concerns.
 *
 * `sources/hosts/` decides conflicts between ServiceEntries and between their traffic rules.
 * `name_table.ts` decides conflicts over the names of all other objects.
 */
import type { HostPolicy, MergeBounds, Presence } from "../hosts/offer.ts";
import type { Finding } from "../../base/model/finding.ts";
import type { BlockedObject, ObjectName } from "../../base/model/blocks.ts";
import { AUTHORIZATION_POLICY, KINDS, MCP_RESOURCE_TYPE_URL } from "../../base/model/kind.ts";
import type { Resource } from "../../base/model/resource.ts";
import type { MergeMode } from "../../base/model/settings.ts";
import { RULE_KINDS } from "../../base/model/shared_hosts.ts";
import { closedCause } from "../../core/safety/closed_policies.ts";
import { isPolicy } from "../../core/safety/dependence.ts";
import { Collection } from "../../core/snapshot/collection.ts";
import { hostsOfEntry } from "../../core/snapshot/entry_hosts.ts";
import { SERVICE_ENTRY } from "../../core/snapshot/instances.ts";
import { LOCAL_PART } from "../../core/publish/source_states.ts";
import {
  isCopy,
  type LostClaim,
  type MergeClaim,
  type MergeSource,
  type PendingEntries,
} from "./claim.ts";
import { listFindings } from "./conflict_findings.ts";
import { type Hidden, hiddenChange, hiddenClaim, hiddenRule } from "./hidden.ts";
import { HostTable } from "./host_table.ts";
import { findInheritedTls } from "./inherited_tls.ts";
import { KindUnion } from "./kind_union.ts";
import { hasEndpoints } from "./entry_claim.ts";
import { LostClaims } from "./lost_claims.ts";
import { type LostSubset, MemberRules } from "./member_rules.ts";
import { findYieldingEntry } from "./moves.ts";
import { NameTable } from "./name_table.ts";
import { NamespaceLimits } from "./namespace_limits.ts";
import { PolicyTakeovers } from "./policy_takeovers.ts";
import { findOtherSenders, type Sender } from "./senders.ts";
import type { SharedEntry } from "./shared_entry.ts";
import { SubstituteRules } from "./substitute_rules.ts";

export type { Hidden } from "./hidden.ts";

export interface UnionOptions {
  readonly merge: MergeMode;
  /**
   * The previously served collections by kind, for example from a stored snapshot. They decide
   * ownership until {@link Union.finishRestore} is called or an existing source changes.
   */
  readonly served?: ReadonlyMap<string, Collection>;
  /** Limits on what can be merged into one entry. Default: {@link MERGE_BOUNDS}. */
  readonly bounds?: MergeBounds;
  /** Default: every source is connected. */
  readonly presenceOf?: ((source: string) => Presence) | undefined;
}

/** Counts a source's resources that are not served because another owns their name or host. */
export interface Overlap {
  readonly winner: string;
  readonly loser: string;
  /** The number of those resources that are identical to the winner's. */
  readonly equal: number;
  readonly different: number;
}

/** These limits bound the cost of a change, which rebuilds the entry from all its members. */
const MERGE_BOUNDS: MergeBounds = { entries: 1000, bytes: 1_048_576 };

const EMPTY = Collection.empty(MCP_RESOURCE_TYPE_URL);

export class Union {
  readonly #sources = new Map<string, MergeSource>();
  readonly #limits = new NamespaceLimits();
  readonly #hosts: HostTable;
  readonly #kinds = new Map<string, KindUnion>();
  readonly #rules: readonly MemberRules[];
  readonly #substitutes: SubstituteRules;
  readonly #takeovers: PolicyTakeovers;
  /** The sources whose lost DestinationRules have changed since their routes were judged. */
  readonly #withNewWinners = new Set<MergeSource>();
  /** The sources whose unserved rules have changed since their members' rules were judged. */
  readonly #withNewLosses = new Set<MergeSource>();
  readonly #presenceOf: (source: string) => Presence;
  #policy: HostPolicy;
  #served: ReadonlyMap<string, Collection> | undefined;
  #collections: ReadonlyMap<string, Collection>;
  #lastOrder = 0;
  #overlaps: readonly Overlap[] | undefined;
  #affected = new Set<string>();

  constructor(options: UnionOptions) {
    const { merge, served, bounds = MERGE_BOUNDS, presenceOf = () => "connected" } = options;
    this.#policy = {
      merges: merge === "endpoints",
      mergesSameName: false,
      withdrawnSitesVote: true,
      bounds,
      mayWrite: (source, namespace) => this.#limits.mayWrite(source, namespace),
      isIsolated: (source) => this.#policy.mergesSameName || this.#limits.isConfined(source),
    };
    const onLoss = ({ name }: MergeSource): void => void this.#affected.add(name);
    const lostEntries = new LostClaims(onLoss);
    const onRuleLoss = (source: MergeSource): void => {
      onLoss(source);
      this.#withNewLosses.add(source);
    };
    const lostRules = new LostClaims((source) => {
      onRuleLoss(source);
      this.#withNewWinners.add(source);
    }, true);
    const lostByKind = new Map([
      [SERVICE_ENTRY, lostEntries],
      ["DestinationRule", lostRules],
      ["VirtualService", new LostClaims(onRuleLoss)],
    ]);
    this.#hosts = new HostTable({
      policy: () => this.#policy,
      presenceOf,
      lost: lostEntries,
      rulesOf: (source, host) => this.#rules[0]!.sentFor(source, host),
    });
    for (const { kind } of KINDS) {
      const lost = lostByKind.get(kind) ?? new LostClaims(onLoss);
      const table = kind === SERVICE_ENTRY ? this.#hosts : new NameTable(lost);
      this.#kinds.set(kind, new KindUnion(table, lost));
    }
    this.#takeovers = new PolicyTakeovers(this.#kinds, onLoss, served?.get(AUTHORIZATION_POLICY));
    this.#rules = RULE_KINDS.map((kind) =>
      new MemberRules(kind, this.#hosts.ruleOwners, lostByKind.get(kind)!)
    );
    this.#substitutes = new SubstituteRules(this.#kinds, served?.get("DestinationRule"));
    this.#presenceOf = presenceOf;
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

  /** The ServiceEntries that have the endpoints of several sources, by name. */
  get shared(): ReadonlyMap<string, SharedEntry> {
    return this.#hosts.shared;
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
  set(name: string, collections: ReadonlyMap<string, Collection> | undefined): void {
    for (const kind of collections?.keys() ?? []) {
      if (!this.#kinds.has(kind)) throw new TypeError(`unknown kind ${kind}`);
    }
    const known = this.#sources.get(name);
    if (known !== undefined) this.#served = undefined;
    else if (collections === undefined) return;
    const source = known ?? { name, order: name === LOCAL_PART ? 0 : ++this.#lastOrder };
    if (collections === undefined) this.#sources.delete(name);
    else this.#sources.set(name, source);
    const sent = (kind: string): Collection => collections?.get(kind) ?? EMPTY;
    for (const [kind, union] of this.#kinds) {
      if (RULE_KINDS.includes(kind) || kind === AUTHORIZATION_POLICY) continue;
      union.set(source, sent(kind), this.#served?.get(kind));
    }
    const restored = this.#served?.get(AUTHORIZATION_POLICY);
    this.#takeovers.set(source, sent(AUTHORIZATION_POLICY), restored);
    this.#updateRules(this.#rules.flatMap((rules) => rules.set(source, sent(rules.kind))));
  }

  /**
   * Signals that every source from before the restart has been set. The previously served
   * collections then stop deciding ownership.
   */
  finishRestore(): void {
    this.#served = undefined;
    this.#takeovers.finishRestore();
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
    this.#decideAgain(known);
    return this.collections !== before;
  }

  /** Whether the settings let entries of these names, from two sources, share their hosts. */
  mayMerge(name: string, other: string): boolean {
    return name === other ? this.#policy.mergesSameName : this.#policy.merges;
  }

  /** Sets how entries with the same hosts but different sources are handled. */
  setMerge(merge: MergeMode, sameName = false): void {
    const merges = merge === "endpoints";
    const mergesSameName = merges && sameName;
    if (merges === this.#policy.merges && mergesSameName === this.#policy.mergesSameName) return;
    this.#policy = { ...this.#policy, merges, mergesSameName };
    this.#decideAgain(undefined);
  }

  /** Updates who is withdrawn from {@link shared}, after `presenceOf` has changed. */
  updateWithdrawals(): void {
    this.#hosts.updateWithdrawals();
  }

  /** Returns the conflicts, oldest first: up to 50 of each rule, then a count of the rest. */
  findings(): readonly Finding[] {
    return listFindings({
      names: Array.from(this.#kinds, ([kind, { lost }]) => [kind, this.#lostNames(lost)]),
      hosts: this.#kinds.get(SERVICE_ENTRY)!.lost.hosts,
      rules: this.#rules.values().flatMap((rules) => rules.allBlocked()),
      shared: this.shared.values(),
      moving: this.#kinds.get(SERVICE_ENTRY)!.lost.moving,
    });
  }

  /** Counts all conflicts by pair of sources. The result is cached until the union changes. */
  overlaps(): readonly Overlap[] {
    if (this.#overlaps !== undefined) return this.#overlaps;
    const pairs = new Map<string, Overlap & { equal: number; different: number }>();
    const count = (winner: MergeSource, loser: MergeSource, isEqual: boolean): void => {
      const key = `${winner.order} ${loser.order}`;
      const pair = pairs.get(key) ??
        { winner: winner.name, loser: loser.name, equal: 0, different: 0 };
      pair[isEqual ? "equal" : "different"]++;
      pairs.set(key, pair);
    };
    for (const { lost } of this.#kinds.values()) {
      const names = this.#lostNames(lost);
      for (const one of [...names.keys().flatMap((name) => names.get(name)), ...lost.hosts]) {
        count(one.rival.source, one.claim.source, isCopy(one));
      }
    }
    for (const rules of this.#rules) {
      for (const { owner, source } of rules.allBlocked()) count(owner, source, false);
    }
    return this.#overlaps = [...pairs.values()];
  }

  /** Returns a source's resources that lost a conflict, unless an identical one is served. */
  hidden(name: string): Hidden[] {
    const source = this.#sources.get(name);
    if (source === undefined) return [];
    const claims = [...this.#kinds].flatMap(([kind, { lost }]) =>
      [...lost.of(name)].filter((one) => !isCopy(one)).map((one) => this.#hiddenClaim(kind, one))
    );
    return [...claims, ...this.#rules.flatMap((rules) => rules.blockedOf(source)).map(hiddenRule)];
  }

  /** Returns a source's policies that have taken over, and are served without their rules. */
  closedPolicies(name: string): BlockedObject[] {
    return this.#takeovers.blocksOf(this.#sourceNamed(name));
  }

  /** Returns the sources whose {@link hidden} resources may have changed since the last call. */
  takeAffected(): ReadonlySet<string> {
    const affected = this.#affected;
    this.#affected = new Set();
    return affected;
  }

  /** Returns the conflict that a source would lose with this resource. It is not served yet. */
  predict(
    name: string,
    kind: string,
    resource: Resource,
    pending: PendingEntries = {},
  ): Hidden | undefined {
    const source = this.#sourceNamed(name);
    const claim = { source, resource };
    if (isPolicy({ kind })) return this.#predictPolicy(kind, claim);
    const { refusedHosts } = pending;
    const winnerOf = refusedHosts && this.#kinds.get(SERVICE_ENTRY)!.indexRivalsOf(source)
      ? (host: string) =>
        refusedHosts.includes(host) ? this.#hosts.rivalFor(source, host) : undefined
      : undefined;
    const rules = this.#rules.find((one) => one.kind === kind);
    const rule = rules?.judge(claim, winnerOf);
    if (rule?.is === "equal") return undefined;
    if (rule?.is === "blocked") {
      const hidden = hiddenRule({ ...rule, ...claim, kind });
      const equal = rules!.findEqual(source, resource.name, rule.host);
      return equal ? { ...hidden, drops: equal.name } : hidden;
    }
    if (kind === "DestinationRule" && this.#substitutes.covers(claim)) return undefined;
    const cause = this.#kinds.get(kind)?.predict(claim, pending);
    if (cause?.is === "minority") return hiddenChange(claim, cause);
    if (cause === undefined) {
      if (kind !== "DestinationRule") return undefined;
      return findInheritedTls(
        claim,
        { kinds: this.#kinds, shared: this.shared, rules: rules! },
        pending,
      );
    }
    const hidden = this.#hiddenClaim(kind, cause);
    if (kind !== SERVICE_ENTRY) return hidden;
    const { mergesSameName } = this.#policy;
    const presenceOf = this.#presenceOf;
    const state = { hosts: this.#hosts, kinds: this.#kinds, mergesSameName, presenceOf };
    const yielding = findYieldingEntry(claim, state, pending);
    if (yielding) return { ...hidden, drops: yielding.resource.name, yieldedHosts: yielding.hosts };
    const isOwnCopy = (lost: LostClaim): boolean => lost.claim.source === source && isCopy(lost);
    const losers = this.#kinds.get(kind)!.lost.names(true);
    const winner = cause.rival.resource.name;
    const previousNames = [resource.name, ...pending.isRemoved?.(winner) ? [winner] : []];
    const copy = previousNames.flatMap((entry) => [...losers.get(entry)]).find(isOwnCopy)?.claim;
    if (copy === undefined) return hidden;
    const wanted = hostsOfEntry(resource);
    const left = hostsOfEntry(copy.resource).filter((host) => !wanted.includes(host));
    return { ...hidden, drops: copy.resource.name, yieldedHosts: left, dropsCopy: true };
  }

  /** Returns the hosts of a source's entry whose rules another would decide. It is not served yet. */
  joinedHosts(name: string, resource: Resource): string[] {
    const source = this.#sourceNamed(name);
    if (!this.#kinds.get(SERVICE_ENTRY)!.indexRivalsOf(source)) return [];
    return this.#hosts.predictRuleOwners({ source, resource }).map(({ host }) => host);
  }

  /** Returns the members with endpoints in a source's entry for a host, each with its rules for it. */
  memberRulesOf(name: string, host: string): Map<string, Resource[]> {
    const [destinations] = this.#rules;
    const members = this.shared.values()
      .filter(({ owner }) =>
        owner.source.name === name && hostsOfEntry(owner.resource).includes(host)
      )
      .flatMap(({ members }) => members)
      .filter(({ resource }) => hasEndpoints(resource));
    return new Map(members.map(({ source }) => [source.name, destinations!.sentFor(source, host)]));
  }

  /** Returns the source served under this name, if any. For a merged entry, it is the owner. */
  owner(kind: string, name: string): string | undefined {
    return this.#kinds.get(kind)?.owner(name)?.name;
  }

  /** Returns the owners of a host, and `source` if it is a member. */
  servingSites(host: string, source: string): string[] {
    return [...this.#hosts.servedFor(host)].flatMap(({ source: owner, resource }) => {
      const claims = this.shared.get(resource.name)?.claims ?? [];
      return claims.some((one) => one.source.name === source) ? [owner.name, source] : owner.name;
    });
  }

  /** See {@link findOtherSenders}. */
  otherSendersOf(object: ObjectName): Sender[] {
    return findOtherSenders(object, {
      kinds: this.#kinds,
      shared: this.shared,
      rules: this.#rules,
    });
  }

  /** See {@link KindUnion.takeReassigned}. */
  takeReassigned(kind: string): Iterable<string> {
    return this.#kinds.get(kind)?.takeReassigned() ?? [];
  }

  /** The version that waits to take over is always the newest, so the previous one is dropped. */
  #predictPolicy(kind: string, claim: MergeClaim): Hidden | undefined {
    const { source, resource: { name } } = claim;
    const lost = this.#kinds.get(kind)!.predict(claim, {});
    if (lost?.is === "conflict") return { ...this.#hiddenClaim(kind, lost), drops: name };
    const denial = kind === AUTHORIZATION_POLICY && this.#takeovers.denialOf(source, name);
    if (!denial) return undefined;
    return { kind, name, winner: source.name, cause: closedCause(denial), drops: name };
  }

  /** A source that has not been set yet would rank last. */
  #sourceNamed(name: string): MergeSource {
    return this.#sources.get(name) ?? { name, order: this.#lastOrder + 1 };
  }

  #decideAgain(source: MergeSource | undefined): void {
    this.#hosts.invalidate(source);
    this.#kinds.get(SERVICE_ENTRY)!.resolve();
    this.#updateRules([]);
  }

  /** Updates the rules of these sources, and of those that have joined or left a host. */
  #updateRules(edited: readonly MergeSource[]): void {
    const { ruleOwners } = this.#hosts;
    // An heir must claim its rule's name before the last owner frees it for a third source.
    const affected = new Set(ruleOwners.takeChanged()).difference(new Set(edited));
    this.#serveRulesOf(new Set([...affected, ...edited]));
    // A member's rule is blocked while the owner's equal one is not served.
    const members = [...this.#withNewLosses].flatMap((owner) => ruleOwners.allMembersOf(owner));
    this.#withNewLosses.clear();
    this.#serveRulesOf(new Set([...members, ...this.#substitutes.sources]));
    this.#overlaps = undefined;
  }

  #serveRulesOf(sources: ReadonlySet<MergeSource>): void {
    const [destinations, routes] = this.#rules as [MemberRules, MemberRules];
    for (const source of sources) this.#serveRules(destinations, source, []);
    // A source's routes depend on the DestinationRules that have won a name from it.
    for (const source of sources.union(this.#withNewWinners)) {
      this.#serveRules(routes, source, destinations.lostSubsetsOf(source));
    }
    this.#withNewWinners.clear();
  }

  #serveRules(rules: MemberRules, source: MergeSource, lostSubsets: readonly LostSubset[]): void {
    const { kind } = rules;
    const blockedBefore = rules.blockedOf(source).length;
    let offered = rules.update(source, lostSubsets);
    if (kind === "DestinationRule") {
      offered = this.#substitutes.apply(source, rules.sentBy(source), offered);
    }
    this.#kinds.get(kind)!.set(source, offered, this.#served?.get(kind));
    const blockedNow = rules.blockedOf(source).length;
    if (blockedBefore + blockedNow > 0) this.#affected.add(source.name);
    if (blockedBefore !== blockedNow) this.#withNewLosses.add(source);
  }

  /** With `mergeSameName`, identical copies are no conflict. */
  #lostNames(lost: LostClaims): ReturnType<LostClaims["names"]> {
    return lost.names(!this.#policy.mergesSameName);
  }

  #hiddenClaim(kind: string, lost: LostClaim): Hidden {
    const { merges, isIsolated } = this.#policy;
    return hiddenClaim(kind, lost, merges && isIsolated(lost.claim.source.name));
  }

  #collect(): ReadonlyMap<string, Collection> {
    return new Map(Array.from(this.#kinds, ([kind, { collection }]) => [kind, collection]));
  }
}
