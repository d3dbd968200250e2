/** Indexes claims by host, and tracks which lead and which overreach their source's namespaces. */
import type { HostClaim } from "./host_claim.ts";
import type { NamespaceLimits } from "./namespace_limits.ts";
import type { MergeSource } from "./offer.ts";

/** The claims of one source to one host. */
export class ClaimGroup {
  readonly leaders: Set<HostClaim> = new Set();
  readonly followers: Set<HostClaim> = new Set();
  /**
   * For each other restricted source that claims the host, the number of these claims in namespaces
   * that it may not write to. Zero counts are omitted.
   */
  readonly outside: Map<MergeSource, number> = new Map();

  /** Yields the leaders, then the followers. */
  *members(): Iterable<HostClaim> {
    yield* this.leaders;
    yield* this.followers;
  }
}

/** All claims to one host, by source. */
export type ClaimsBySource = ReadonlyMap<MergeSource, ClaimGroup>;

/** An index of claims by host. A claim is a follower until it is marked as a leader. */
export class HostIndex {
  readonly #limits: NamespaceLimits;
  /** Most hosts have a single claim, which is stored without a map. */
  readonly #byHost = new Map<string, HostClaim | Map<MergeSource, ClaimGroup>>();
  readonly #leaders = new Set<HostClaim>();
  readonly #touched = new Set<ClaimGroup>();

  constructor(limits: NamespaceLimits) {
    this.#limits = limits;
  }

  clear(): void {
    for (const each of [this.#byHost, this.#leaders, this.#touched]) each.clear();
  }

  add(claim: HostClaim, leads = false): void {
    if (leads) this.#leaders.add(claim);
    for (const host of claim.hosts) {
      const at = this.#byHost.get(host);
      if (at === undefined) this.#byHost.set(host, claim);
      else if (at instanceof Map) this.#join(at, claim);
      else {
        const claimsBySource = new Map<MergeSource, ClaimGroup>();
        this.#byHost.set(host, claimsBySource);
        this.#join(claimsBySource, at);
        this.#join(claimsBySource, claim);
      }
    }
  }

  delete(claim: HostClaim): void {
    this.#leaders.delete(claim);
    for (const host of claim.hosts) {
      const at = this.#byHost.get(host);
      if (at instanceof Map) this.#leave(at, claim);
      if (at === claim || (at instanceof Map && at.size === 0)) this.#byHost.delete(host);
    }
  }

  /** Whether the claim owns its hosts. */
  leads(claim: HostClaim): boolean {
    return this.#leaders.has(claim);
  }

  /** Marks the claim as a leader or a follower. */
  setLeader(claim: HostClaim, leads: boolean): void {
    if (leads === this.leads(claim)) return;
    if (leads) this.#leaders.add(claim);
    else this.#leaders.delete(claim);
    for (const host of claim.hosts) {
      const group = this.claimsBySource(host)?.get(claim.source);
      if (group === undefined) continue;
      const [from, to] = leads
        ? [group.followers, group.leaders]
        : [group.leaders, group.followers];
      from.delete(claim);
      to.add(claim);
    }
  }

  /** Returns the claims to a host by source, or undefined if the host has had at most one claim. */
  claimsBySource(host: string): ClaimsBySource | undefined {
    const at = this.#byHost.get(host);
    return at instanceof Map ? at : undefined;
  }

  /** Whether several sources claim the host. */
  isContested(host: string): boolean {
    return (this.claimsBySource(host)?.size ?? 0) > 1;
  }

  /** Returns a leader from another source that owns one of the claim's hosts, and that host. */
  findOwner({ hosts, source }: HostClaim): { host: string; leader: HostClaim } | undefined {
    for (const host of hosts) {
      const sole = this.#byHost.get(host);
      if (sole && !(sole instanceof Map) && sole.source !== source && this.leads(sole)) {
        return { host, leader: sole };
      }
      for (const [other, { leaders }] of this.claimsBySource(host) ?? []) {
        const [leader] = other === source ? [] : leaders;
        if (leader !== undefined) return { host, leader };
      }
    }
    return undefined;
  }

  /**
   * Whether the claim shares a host with an entry in a namespace that the claim's source may not
   * write to, while that entry's source may write to the claim's namespace.
   */
  overreaches({ hosts, source, namespace }: HostClaim): boolean {
    if (!this.#limits.isLimited(source.name)) return false;
    return hosts.some((host) => {
      for (const [other, { outside }] of this.claimsBySource(host) ?? []) {
        if (outside.has(source) && this.#limits.mayWrite(other.name, namespace)) return true;
      }
      return false;
    });
  }

  /**
   * Returns the given claims, the claims that share the given hosts, and every claim transitively
   * connected to those by a contested host.
   */
  connectedClaims(claims: Iterable<HostClaim>, hosts: Iterable<string>): ReadonlySet<HostClaim> {
    const connectedClaims = new Set(claims);
    const done = new Set<string>();
    const addClaims = (host: string) => {
      if (done.has(host)) return;
      done.add(host);
      for (const group of this.claimsBySource(host)?.values() ?? []) {
        for (const claim of group.members()) connectedClaims.add(claim);
      }
    };
    for (const host of hosts) addClaims(host);
    // Iterating over a Set also visits the items added during the iteration.
    for (const { hosts } of connectedClaims) {
      for (const host of hosts) if (this.isContested(host)) addClaims(host);
    }
    return connectedClaims;
  }

  /** Returns groups whose claims may have started or stopped overreaching since the last call. */
  takeTouched(): readonly ClaimGroup[] {
    const touched = [...this.#touched];
    this.#touched.clear();
    return touched;
  }

  /** Recounts `outside` for the claim's hosts after its source's allowed namespaces changed. */
  updateLimits({ hosts, source }: HostClaim): void {
    for (const host of hosts) {
      const claimsBySource = this.claimsBySource(host);
      for (const [other, group] of claimsBySource ?? []) {
        this.#touched.add(group);
        if (other !== source) this.#count(group, source);
      }
    }
  }

  #join(claimsBySource: Map<MergeSource, ClaimGroup>, claim: HostClaim): void {
    const { source, namespace } = claim;
    let group = claimsBySource.get(source);
    if (group === undefined) {
      for (const other of claimsBySource.values()) this.#count(other, source);
      claimsBySource.set(source, group = new ClaimGroup());
    }
    (this.leads(claim) ? group.leaders : group.followers).add(claim);
    for (const [other, otherGroup] of claimsBySource) {
      if (other === source || this.#limits.mayWrite(other.name, namespace)) continue;
      const before = group.outside.get(other) ?? 0;
      group.outside.set(other, before + 1);
      if (before === 0) this.#touched.add(otherGroup);
    }
  }

  #leave(claimsBySource: Map<MergeSource, ClaimGroup>, claim: HostClaim): void {
    const { source, namespace } = claim;
    const group = claimsBySource.get(source)!;
    group.leaders.delete(claim);
    group.followers.delete(claim);
    for (const [other, count] of group.outside) {
      if (this.#limits.mayWrite(other.name, namespace)) continue;
      if (count > 1) group.outside.set(other, count - 1);
      else {
        group.outside.delete(other);
        this.#touched.add(claimsBySource.get(other)!);
      }
    }
    if (group.leaders.size + group.followers.size > 0) return;
    claimsBySource.delete(source);
    for (const other of claimsBySource.values()) other.outside.delete(source);
  }

  #count(group: ClaimGroup, source: MergeSource): void {
    group.outside.delete(source);
    if (!this.#limits.isLimited(source.name)) return;
    let count = 0;
    for (const { namespace } of group.members()) {
      if (!this.#limits.mayWrite(source.name, namespace)) count++;
    }
    if (count > 0) group.outside.set(source, count);
  }
}
