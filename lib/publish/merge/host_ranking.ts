/** Reassigns hosts after a change, strongest claim first, visiting only the affected claims. */
import type { HostClaim } from "./host_claim.ts";
import type { ClaimGroup, HostIndex } from "./host_index.ts";
import { compareOffers, type MergeSource } from "./offer.ts";
import { SortedQueue } from "./sorted_queue.ts";

/**
 * One ranking pass. A claim leads unless it shares a host with a stronger leader from another
 * source. The pass covers the added claims and those that gain or lose a host as a result. Each is
 * decided once, because all stronger claims are decided before it.
 */
export class HostRanking {
  readonly #index: HostIndex;
  readonly #rankOf: (claim: HostClaim) => number;
  readonly #ranks = new Map<HostClaim, number>();
  readonly #added = new Set<HostClaim>();
  readonly #queue: SortedQueue<HostClaim>;
  /** The groups whose followers have all been queued. */
  readonly #released = new Set<ClaimGroup>();
  /** The claims whose leader status this pass changed. */
  readonly changed = new Set<HostClaim>();
  #batch: HostClaim[] = [];

  /** `rankOf` is called once per claim, before the claim is decided. The lower rank wins. */
  constructor(index: HostIndex, rankOf: (claim: HostClaim) => number) {
    this.#index = index;
    this.#rankOf = rankOf;
    this.#queue = new SortedQueue((a, b) => this.#compare(a, b));
  }

  /** Queues a claim to be decided. */
  add(claim: HostClaim): void {
    if (this.#added.has(claim)) return;
    this.#added.add(claim);
    this.#batch.push(claim);
  }

  /** Queues other sources' followers for these hosts, as the owner lost them or dropped in rank. */
  release(
    { source, hosts }: { readonly source: MergeSource; readonly hosts: readonly string[] },
  ): void {
    for (const host of hosts) {
      for (const [other, group] of this.#index.claimsBySource(host) ?? []) {
        if (other === source || this.#released.has(group)) continue;
        this.#released.add(group);
        for (const follower of group.followers) this.add(follower);
      }
    }
  }

  /** Decides all queued claims. */
  run(): void {
    while (true) {
      for (const claim of this.#batch) this.#rank(claim);
      this.#queue.push(this.#batch);
      this.#batch = [];
      const next = this.#queue.shift();
      if (next === undefined) return;
      this.#decide(next);
    }
  }

  #decide(claim: HostClaim): void {
    const weaker = this.#weakerOwners(claim);
    if (weaker === undefined) return this.#setLeader(claim, false);
    this.#setLeader(claim, true);
    for (const other of weaker) this.#setLeader(other, false);
  }

  #setLeader(claim: HostClaim, leads: boolean): void {
    if (this.#index.leads(claim) === leads) return;
    this.#index.setLeader(claim, leads);
    this.changed.add(claim);
    if (!leads) this.release(claim);
  }

  /**
   * Returns the leaders from other sources that share a host with the claim, or undefined if one of
   * them outranks it.
   */
  #weakerOwners(claim: HostClaim): Iterable<HostClaim> | undefined {
    const weaker = new Set<HostClaim>();
    for (const host of claim.hosts) {
      for (const [source, { leaders }] of this.#index.claimsBySource(host) ?? []) {
        if (source === claim.source) continue;
        for (const leader of leaders) {
          if (this.#compare(leader, claim) < 0) return undefined;
          weaker.add(leader);
        }
      }
    }
    return weaker;
  }

  #compare(a: HostClaim, b: HostClaim): number {
    return this.#rank(a) - this.#rank(b) || compareOffers(a, b);
  }

  #rank(claim: HostClaim): number {
    let rank = this.#ranks.get(claim);
    if (rank === undefined) {
      this.#ranks.set(claim, rank = this.#rankOf(claim));
    }
    return rank;
  }
}
