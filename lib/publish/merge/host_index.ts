/**
 * Indexes claims by host, and tracks which claims lead and which overreach their source's
 * namespaces.
 *
 * @module
 */
import type { HostClaim } from "./host_claim.ts";
import type { Limits } from "./limits.ts";
import type { Part } from "./offer.ts";

/** The claims of one source to one host. */
export class Share {
  readonly leaders: Set<HostClaim> = new Set();
  readonly followers: Set<HostClaim> = new Set();
  /**
   * For each other restricted source that claims the host, the number of these claims in namespaces
   * that it may not write to. Zero counts are omitted.
   */
  readonly outside: Map<Part, number> = new Map();

  /** Yields the leaders, then the followers. */
  *members(): Iterable<HostClaim> {
    yield* this.leaders;
    yield* this.followers;
  }
}

/** All claims to one host, by source. */
export type Sharers = ReadonlyMap<Part, Share>;

/** An index of claims by host. A claim is a follower until it is marked as a leader. */
export class HostIndex {
  readonly #limits: Limits;
  /** Most hosts have a single claim, which is stored without a map. */
  readonly #byHost = new Map<string, HostClaim | Map<Part, Share>>();
  readonly #leaders = new Set<HostClaim>();
  readonly #touched = new Set<Share>();

  constructor(limits: Limits) {
    this.#limits = limits;
  }

  clear(): void {
    for (const each of [this.#byHost, this.#leaders, this.#touched]) each.clear();
  }

  add(contender: HostClaim, leads = false): void {
    if (leads) this.#leaders.add(contender);
    for (const host of contender.hosts) {
      const at = this.#byHost.get(host);
      if (at === undefined) this.#byHost.set(host, contender);
      else if (at instanceof Map) this.#join(at, contender);
      else {
        const sharers = new Map<Part, Share>();
        this.#byHost.set(host, sharers);
        this.#join(sharers, at);
        this.#join(sharers, contender);
      }
    }
  }

  delete(contender: HostClaim): void {
    this.#leaders.delete(contender);
    for (const host of contender.hosts) {
      const at = this.#byHost.get(host);
      if (at instanceof Map) this.#leave(at, contender);
      if (at === contender || (at instanceof Map && at.size === 0)) this.#byHost.delete(host);
    }
  }

  /** Whether the claim owns its hosts. */
  leads(contender: HostClaim): boolean {
    return this.#leaders.has(contender);
  }

  /** Marks the claim as a leader or a follower. */
  lead(contender: HostClaim, leads: boolean): void {
    if (leads === this.leads(contender)) return;
    if (leads) this.#leaders.add(contender);
    else this.#leaders.delete(contender);
    for (const host of contender.hosts) {
      const share = this.sharers(host)?.get(contender.part);
      if (share === undefined) continue;
      const [from, to] = leads
        ? [share.followers, share.leaders]
        : [share.leaders, share.followers];
      from.delete(contender);
      to.add(contender);
    }
  }

  /** Returns the claims to a host by source, or undefined if the host has had at most one claim. */
  sharers(host: string): Sharers | undefined {
    const at = this.#byHost.get(host);
    return at instanceof Map ? at : undefined;
  }

  /** Whether several sources claim the host. */
  isContested(host: string): boolean {
    return (this.sharers(host)?.size ?? 0) > 1;
  }

  /** Returns a leader from another source that owns one of the claim's hosts, and that host. */
  holder({ hosts, part }: HostClaim): { host: string; leader: HostClaim } | undefined {
    for (const host of hosts) {
      for (const [other, { leaders }] of this.sharers(host) ?? []) {
        const [leader] = other === part ? [] : leaders;
        if (leader !== undefined) return { host, leader };
      }
    }
    return undefined;
  }

  /**
   * Whether the claim shares a host with an entry in a namespace that the claim's source may not
   * write to, while that entry's source may write to the claim's namespace.
   */
  overreaches({ hosts, part, namespace }: HostClaim): boolean {
    if (!this.#limits.isLimited(part.name)) return false;
    return hosts.some((host) => {
      for (const [other, { outside }] of this.sharers(host) ?? []) {
        if (outside.has(part) && this.#limits.mayFill(other.name, namespace)) return true;
      }
      return false;
    });
  }

  /**
   * Returns the given claims, the claims that share the given hosts, and every claim transitively
   * connected to those by a contested host.
   */
  field(contenders: Iterable<HostClaim>, hosts: Iterable<string>): ReadonlySet<HostClaim> {
    const field = new Set(contenders);
    const done = new Set<string>();
    const addSharers = (host: string) => {
      if (done.has(host)) return;
      done.add(host);
      for (const share of this.sharers(host)?.values() ?? []) {
        for (const contender of share.members()) field.add(contender);
      }
    };
    for (const host of hosts) addSharers(host);
    // Iterating over a Set also visits the items added during the iteration.
    for (const { hosts } of field) {
      for (const host of hosts) if (this.isContested(host)) addSharers(host);
    }
    return field;
  }

  /**
   * Returns the groups whose claims may have started or stopped overreaching since the last call.
   */
  takeTouched(): readonly Share[] {
    const touched = [...this.#touched];
    this.#touched.clear();
    return touched;
  }

  /** Recounts `outside` for the claim's hosts after its source's allowed namespaces changed. */
  relimit({ hosts, part }: HostClaim): void {
    for (const host of hosts) {
      const sharers = this.sharers(host);
      for (const [other, share] of sharers ?? []) {
        this.#touched.add(share);
        if (other !== part) this.#count(share, part);
      }
    }
  }

  #join(sharers: Map<Part, Share>, contender: HostClaim): void {
    const { part, namespace } = contender;
    let share = sharers.get(part);
    if (share === undefined) {
      for (const other of sharers.values()) this.#count(other, part);
      sharers.set(part, share = new Share());
    }
    (this.leads(contender) ? share.leaders : share.followers).add(contender);
    for (const [other, theirs] of sharers) {
      if (other === part || this.#limits.mayFill(other.name, namespace)) continue;
      const before = share.outside.get(other) ?? 0;
      share.outside.set(other, before + 1);
      if (before === 0) this.#touched.add(theirs);
    }
  }

  #leave(sharers: Map<Part, Share>, contender: HostClaim): void {
    const { part, namespace } = contender;
    const share = sharers.get(part)!;
    share.leaders.delete(contender);
    share.followers.delete(contender);
    for (const [other, count] of share.outside) {
      if (this.#limits.mayFill(other.name, namespace)) continue;
      if (count > 1) share.outside.set(other, count - 1);
      else {
        share.outside.delete(other);
        this.#touched.add(sharers.get(other)!);
      }
    }
    if (share.leaders.size + share.followers.size > 0) return;
    sharers.delete(part);
    for (const other of sharers.values()) other.outside.delete(part);
  }

  #count(share: Share, part: Part): void {
    share.outside.delete(part);
    if (!this.#limits.isLimited(part.name)) return;
    let count = 0;
    for (const { namespace } of share.members()) {
      if (!this.#limits.mayFill(part.name, namespace)) count++;
    }
    if (count > 0) share.outside.set(part, count);
  }
}
