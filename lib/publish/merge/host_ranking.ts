/**
 * Reassigns hosts after a change, strongest claim first, visiting only the affected claims.
 *
 * @module
 */
import type { HostClaim } from "./host_claim.ts";
import type { HostIndex, Share } from "./host_index.ts";
import { compareOffers, type Part } from "./offer.ts";
import { SortedQueue } from "./sorted_queue.ts";

/**
 * One ranking pass. A claim leads unless it shares a host with a stronger leader from another
 * source. The pass covers the added claims and those that gain or lose a host as a result. Each is
 * decided once, because all stronger claims are decided before it.
 */
export class HostRanking {
  readonly #index: HostIndex;
  readonly #strengthOf: (contender: HostClaim) => number;
  readonly #strengths = new Map<HostClaim, number>();
  readonly #added = new Set<HostClaim>();
  readonly #queue: SortedQueue<HostClaim>;
  /** The groups whose followers have all been queued. */
  readonly #spread = new Set<Share>();
  /** The claims whose leader status this pass changed. */
  readonly changed = new Set<HostClaim>();
  #batch: HostClaim[] = [];

  /**
   * `rankOf` returns a claim's rank, where lower wins. It is called once per claim, before the
   * claim is decided.
   */
  constructor(index: HostIndex, strengthOf: (contender: HostClaim) => number) {
    this.#index = index;
    this.#strengthOf = strengthOf;
    this.#queue = new SortedQueue((a, b) => this.#compare(a, b));
  }

  /** Queues a claim to be decided. */
  add(contender: HostClaim): void {
    if (this.#added.has(contender)) return;
    this.#added.add(contender);
    this.#batch.push(contender);
  }

  /**
   * Queues other sources' followers for these hosts, because the owner lost them or dropped in
   * rank.
   */
  release({ part, hosts }: { readonly part: Part; readonly hosts: readonly string[] }): void {
    for (const host of hosts) {
      for (const [other, share] of this.#index.sharers(host) ?? []) {
        if (other === part || this.#spread.has(share)) continue;
        this.#spread.add(share);
        for (const follower of share.followers) this.add(follower);
      }
    }
  }

  /** Decides all queued claims. */
  run(): void {
    while (true) {
      for (const contender of this.#batch) this.#strength(contender);
      this.#queue.push(this.#batch);
      this.#batch = [];
      const next = this.#queue.shift();
      if (next === undefined) return;
      this.#decide(next);
    }
  }

  #decide(contender: HostClaim): void {
    const weaker = this.#weakerHolders(contender);
    if (weaker === undefined) return this.#lead(contender, false);
    this.#lead(contender, true);
    for (const other of weaker) this.#lead(other, false);
  }

  #lead(contender: HostClaim, leads: boolean): void {
    if (this.#index.leads(contender) === leads) return;
    this.#index.lead(contender, leads);
    this.changed.add(contender);
    if (!leads) this.release(contender);
  }

  /**
   * Returns the leaders from other sources that share a host with the claim, or undefined if one of
   * them outranks it.
   */
  #weakerHolders(contender: HostClaim): Iterable<HostClaim> | undefined {
    const weaker = new Set<HostClaim>();
    for (const host of contender.hosts) {
      for (const [part, { leaders }] of this.#index.sharers(host) ?? []) {
        if (part === contender.part) continue;
        for (const leader of leaders) {
          if (this.#compare(leader, contender) < 0) return undefined;
          weaker.add(leader);
        }
      }
    }
    return weaker;
  }

  #compare(a: HostClaim, b: HostClaim): number {
    return this.#strength(a) - this.#strength(b) || compareOffers(a, b);
  }

  #strength(contender: HostClaim): number {
    let strength = this.#strengths.get(contender);
    if (strength === undefined) {
      this.#strengths.set(contender, strength = this.#strengthOf(contender));
    }
    return strength;
  }
}
