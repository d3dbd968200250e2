/**
 * Picks the owner of each host that ServiceEntries from several sources claim. An entry that wins
 * all its hosts is a leader. An entry that shares a host with another source's leader is a
 * follower: it is either not served, or its endpoints are merged into the leader.
 *
 * Local entries always lead. Other entries are ranked by these criteria, in order:
 *
 * 1. Overreaching entries rank last (see {@link HostIndex.overreaches}).
 * 2. Entries that already own their hosts keep them.
 * 3. Source order, then resource name.
 *
 * Entries from the same source never conflict with each other.
 *
 * @module
 */
import type { Resource } from "../../model/resource.ts";
import type { MergeMode } from "../../model/settings.ts";
import type { Collection } from "../../snapshot/collection.ts";
import { type HostClaim, hostClaimOf } from "./host_claim.ts";
import { HostIndex } from "./host_index.ts";
import { HostRanking } from "./host_ranking.ts";
import type { Limits } from "./limits.ts";
import {
  MERGE_BOUNDS,
  type MergeBounds,
  MergeGroup,
  whyLeftOut,
  whyNoGroup,
} from "./merge_group.ts";
import type { Offer, Part } from "./offer.ts";
import type { Refusal } from "./refusal.ts";

export interface HostContestOptions {
  readonly merge: MergeMode;
  /**
   * The namespaces that each source may write to. Call {@link HostConflictResolver.updateLimits}
   * after changing them.
   */
  readonly limits: Limits;
  readonly bounds?: MergeBounds;
}

/** The state of a resource name before a change. */
interface Before {
  readonly contender: HostClaim | undefined;
  readonly led: boolean;
  readonly overreached: boolean;
}

/**
 * Resolves host conflicts incrementally. The cost of a change is proportional to the number of
 * entries that gain or lose hosts.
 */
export class HostConflictResolver {
  readonly #index: HostIndex;
  readonly #limits: Limits;
  readonly #bounds: MergeBounds;
  readonly #contenders = new Map<string, HostClaim>();
  readonly #byKey = new Map<string, Set<HostClaim>>();
  /** The claims for which {@link HostIndex.overreaches} is true. */
  readonly #overreaching = new Set<HostClaim>();
  /** The names of the entries that are not served, oldest rejection first. */
  readonly #refused = new Set<string>();
  /** Merge groups by host key. A group exists only if merging is enabled and it has a follower. */
  readonly #groups = new Map<string, MergeGroup>();
  /** The previous state of each name changed since the last {@link resolve}. */
  readonly #before = new Map<string, Before>();
  /** The keys of the groups to recompute. */
  readonly #stale = new Set<string>();
  #mode: MergeMode;

  constructor({ merge, limits, bounds = MERGE_BOUNDS }: HostContestOptions) {
    this.#mode = merge;
    this.#limits = limits;
    this.#bounds = bounds;
    this.#index = new HostIndex(limits);
  }

  /** The number of entries that are not served. */
  get refused(): number {
    return this.#refused.size;
  }

  /** Returns up to `limit` entries that are not served, oldest rejection first. */
  refusals(limit: number): readonly Refusal[] {
    return Array.from(this.#refused.values().take(limit), (name) => this.#refusal(name));
  }

  /** Clears all state and makes the offers leaders. They must all come from one source. */
  reset(offers: Iterable<Offer>): void {
    const all = [this.#contenders, this.#byKey, this.#overreaching, this.#refused, this.#groups];
    for (const each of [...all, this.#before, this.#stale, this.#index]) each.clear();
    for (const offer of offers) this.#add(hostClaimOf(offer), true);
  }

  /** Sets or removes the offer for a name. Takes effect on the next {@link resolve}. */
  put(name: string, offer: Offer | undefined): void {
    const was = this.#contenders.get(name);
    if (was !== undefined && was.part === offer?.part && was.resource === offer.resource) return;
    if (!this.#before.has(name)) {
      const led = was !== undefined && this.#index.leads(was);
      const overreached = was !== undefined && this.#overreaching.has(was);
      this.#before.set(name, { contender: was, led, overreached });
    }
    if (was !== undefined) this.#delete(was);
    if (offer !== undefined) this.#add(hostClaimOf(offer), false);
  }

  /** Sets the merge mode. Takes effect on the next {@link resolve}. */
  setMode(mode: MergeMode): void {
    if (mode === this.#mode) return;
    this.#mode = mode;
    for (const contender of this.#contenders.values()) {
      if (!this.#index.leads(contender)) this.#stale.add(contender.key);
    }
  }

  /**
   * Records that a source's allowed namespaces changed. Takes effect on the next {@link resolve}.
   */
  relimit(part: Part): void {
    for (const contender of this.#contenders.values()) {
      if (contender.part !== part) continue;
      this.#index.relimit(contender);
      if (!this.#index.leads(contender)) this.#stale.add(contender.key);
    }
  }

  /**
   * Returns the resource to serve, or undefined for none, for each name that may have changed.
   * `served` is the collection served before a restart. If given, it decides host ownership instead
   * of the current leaders.
   */
  resolve(served?: Collection): ReadonlyMap<string, Resource | undefined> {
    const ranking = new HostRanking(
      this.#index,
      (contender) => this.#strength(contender, served),
    );
    this.#watchReach(ranking);
    for (const [name, before] of this.#before) this.#seed(ranking, name, before);
    const unseated = served === undefined ? undefined : this.#unseat(ranking);
    ranking.run();
    const decided = new Set(ranking.changed);
    for (const contender of unseated ?? []) {
      if (this.#index.leads(contender)) decided.delete(contender);
      else decided.add(contender);
    }
    const results = this.#settle(decided);
    this.#before.clear();
    return results;
  }

  #add(contender: HostClaim, leads: boolean): void {
    this.#contenders.set(contender.resource.name, contender);
    this.#index.add(contender, leads);
    if (contender.hosts.length === 0) return;
    const equal = this.#byKey.get(contender.key);
    if (equal === undefined) this.#byKey.set(contender.key, new Set([contender]));
    else equal.add(contender);
  }

  #delete(contender: HostClaim): void {
    this.#contenders.delete(contender.resource.name);
    this.#overreaching.delete(contender);
    this.#index.delete(contender);
    const equal = this.#byKey.get(contender.key);
    equal?.delete(contender);
    if (equal?.size === 0) this.#byKey.delete(contender.key);
  }

  /** Requeues the claims whose rank is affected because they started or stopped overreaching. */
  #watchReach(ranking: HostRanking): void {
    for (const name of this.#before.keys()) {
      const contender = this.#contenders.get(name);
      if (contender !== undefined) this.#reach(contender);
    }
    for (const share of this.#index.takeTouched()) {
      for (const contender of share.members()) {
        if (!this.#reach(contender)) continue;
        const isWeaker = this.#overreaching.has(contender);
        if (isWeaker === this.#index.leads(contender)) ranking.add(contender);
        if (isWeaker && this.#index.leads(contender)) ranking.release(contender);
      }
    }
  }

  /** Updates the overreaching flag of a claim. Returns true if it changed. */
  #reach(contender: HostClaim): boolean {
    const overreaches = this.#index.overreaches(contender);
    if (overreaches === this.#overreaching.has(contender)) return false;
    if (overreaches) this.#overreaching.add(contender);
    else this.#overreaching.delete(contender);
    return true;
  }

  #seed(ranking: HostRanking, name: string, { contender: was, led, overreached }: Before): void {
    const is = this.#contenders.get(name);
    if (is !== undefined) ranking.add(is);
    if (was === undefined || !led) return;
    const isAsStrong = is?.part === was.part && is.key === was.key &&
      (overreached || !this.#overreaching.has(is));
    if (!isAsStrong) ranking.release(was);
  }

  /**
   * Demotes and requeues every claim that is transitively connected to a change by contested hosts.
   * Returns the former leaders.
   */
  #unseat(ranking: HostRanking): ReadonlySet<HostClaim> {
    const now = [...this.#before.keys()].flatMap((name) => this.#contenders.get(name) ?? []);
    const left = [...this.#before.values()].flatMap(({ contender }) => contender?.hosts ?? []);
    const had = new Set<HostClaim>();
    for (const contender of this.#index.field(now, left)) {
      if (this.#index.leads(contender)) had.add(contender);
      this.#index.lead(contender, false);
      ranking.add(contender);
    }
    return had;
  }

  /**
   * Returns the rank of a claim, where lower wins. Local entries come first, then entries that
   * already own all, some or none of their contested hosts. Overreaching entries follow in the same
   * order.
   */
  #strength(contender: HostClaim, served: Collection | undefined): number {
    const { part, resource: { name, version } } = contender;
    if (part.order === 0) return 0;
    const later = this.#overreaching.has(contender) ? 3 : 0;
    if (served === undefined) return later + this.#hold(contender);
    const before = served.get(name);
    return later + (before === undefined ? 3 : before.version === version ? 1 : 2);
  }

  #hold(contender: HostClaim): number {
    const { part, resource: { name }, hosts, key } = contender;
    const before = this.#before.get(name);
    if (before === undefined) return this.#index.leads(contender) ? 1 : 3;
    const was = before.contender;
    if (was?.part !== part || !before.led) return 3;
    if (was.key === key) return 1;
    const had = new Set(was.hosts);
    const contested = hosts.filter((host) => this.#index.isContested(host));
    const kept = contested.filter((host) => had.has(host));
    return kept.length === contested.length ? 1 : kept.length > 0 ? 2 : 3;
  }

  /** Updates the rejections and merge groups after ranking, and returns the changes to serve. */
  #settle(decided: ReadonlySet<HostClaim>): ReadonlyMap<string, Resource | undefined> {
    const results = new Map<string, Resource | undefined>();
    const subjects = new Set(decided);
    for (const [name, { contender: was }] of this.#before) {
      if (was !== undefined) this.#stale.add(was.key);
      const is = this.#contenders.get(name);
      if (is !== undefined) subjects.add(is);
      else this.#refused.delete(name);
      results.set(name, undefined);
    }
    for (const contender of subjects) {
      const { name } = contender.resource;
      const leads = this.#index.leads(contender);
      if (leads) this.#refused.delete(name);
      else this.#refused.add(name);
      results.set(name, leads ? contender.resource : undefined);
      this.#stale.add(contender.key);
    }
    for (const key of this.#stale) this.#regroup(key, results);
    this.#stale.clear();
    return results;
  }

  /** Merges the compatible entries with this host key and rejects the other followers. */
  #regroup(key: string, results: Map<string, Resource | undefined>): void {
    const before = this.#groups.get(key);
    const isWanted = this.#mode === "endpoints";
    if (!isWanted && before === undefined) return;
    let leader: HostClaim | undefined;
    const followers: HostClaim[] = [];
    for (const one of this.#byKey.get(key) ?? []) {
      if (!this.#index.leads(one)) followers.push(one);
      else if (leader === undefined || one.resource.name < leader.resource.name) leader = one;
    }
    const group = isWanted && leader !== undefined && followers.length > 0
      ? new MergeGroup(leader, followers, this.#limits, this.#bounds, before)
      : undefined;
    if (group === undefined) this.#groups.delete(key);
    else this.#groups.set(key, group);
    for (const follower of followers) {
      if (group?.merged.has(follower)) this.#refused.delete(follower.resource.name);
      else this.#refused.add(follower.resource.name);
    }
    // Reset the previous leader to its own endpoints.
    if (before !== undefined && this.#isThere(before.leader)) {
      results.set(before.leader.resource.name, before.leader.resource);
    }
    if (leader !== undefined) {
      results.set(leader.resource.name, group?.resource ?? leader.resource);
    }
  }

  #isThere(contender: HostClaim): boolean {
    return this.#contenders.get(contender.resource.name) === contender &&
      this.#index.leads(contender);
  }

  #refusal(name: string): Refusal {
    const offer = this.#contenders.get(name)!;
    const { host, leader } = this.#index.holder(offer)!;
    const equal = this.#groups.get(offer.key)?.leader;
    if (equal !== undefined) {
      const difference = whyLeftOut(equal, offer, this.#limits, this.#bounds);
      return { offer, host, leader: equal, difference };
    }
    const difference = whyNoGroup(leader, offer, this.#limits, this.#mode);
    return { offer, host, leader, ...(difference && { difference }) };
  }
}
