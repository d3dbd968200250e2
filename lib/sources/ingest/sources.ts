/**
 * A source is an edge that pushes to this instance, a registry or a pulled server. All its objects
 * together are its _set_, which stays served across disconnections and restarts. This is the table
 * of all sources: it restores their sets, applies their permissions and registers their streams. A
 * source that is dropped from the configuration is removed, subject to the guard. Here a _site_ is
 * an HA pair, and its _members_ are its edges.
 */
import type { ReportingMachine } from "../../base/model/edition.ts";
import type { MemberEntry } from "../merge/exposed_members.ts";
import type { Suggest } from "../../base/util/shell.ts";
import type { ActionOutcome, Hold } from "../../core/publish/types.ts";
import type { SourceStore, StoredSource } from "./received.ts";
import { servedBySource } from "../merge/origins.ts";
import type {
  ManagedConnection,
  PullConnector,
  SourceStandby,
  SourceStreamInfo,
} from "./source_connection.ts";
import { ownedBefore, rebuiltSet, type Restored } from "./restored.ts";
import { emptySet } from "./source_set.ts";
import { MAX_SOURCES } from "./store/source_store.ts";
import type { SourceGrants } from "../grants/rights.ts";
import { isAuthenticated, isPulled, isSite, policyOf, type SourceRules } from "./source_rules.ts";
import { KnownSource } from "./source.ts";
import { BlockedChanges } from "./blocked_changes.ts";
import type { SourceContext, SourceServices } from "./source_context.ts";
import type { SourceStatus } from "./source_events.ts";
import { SourceRemovals } from "./source_removals.ts";
import { findSuccessor, wasTakenOver } from "./successors.ts";
import { canReplace, Sites } from "./sites.ts";
import { rankingNamespaces } from "../grants/rights.ts";
import type { SitePresence } from "../../base/model/shared_hosts.ts";
import { ReviewQueue } from "./review_queue.ts";
import { waitAtMost } from "../../base/util/clock.ts";
import type { BlockedObject, ObjectName } from "../../base/model/blocks.ts";
import type { Collections } from "../../core/snapshot/collection.ts";
import { REFUSAL_PHRASES } from "../../base/model/wire_phrases.ts";

export interface SourcesOptions extends SourceServices {
  readonly store: SourceStore;
  /** The maximum size of one source's set, in bytes. Default: {@link MAX_SET_BYTES}. */
  readonly maxSetBytes?: number;
  /** Builds the commands in messages for the operator. Default: commands without flags. */
  readonly suggest?: Suggest;
}

/** The default size limit of one source's set, in bytes: about 350,000 ServiceEntries. */
const MAX_SET_BYTES = 128 * 1024 * 1024;

/** From this many sources on, a new one replaces one that is disconnected and has no resources. */
export const EVICTION_SIZE = 1000;

/** How long disposal waits for pending saves, in milliseconds. */
const CLOSE_TIMEOUT = 2000;

/** The table of all sources. Disposal stops timers and saves sets; owners must close streams. */
export class Sources implements PullConnector, AsyncDisposable {
  readonly #options: SourcesOptions;
  readonly #context: SourceContext<KnownSource>;
  readonly #sources = new Map<string, KnownSource>();
  readonly #end = new AbortController();
  readonly #sites = new Sites(
    this.#sources,
    (name) => this.#addSite(name),
    (site) => this.#options.tunnels?.()?.activeChanged(site),
  );
  readonly #reviews: ReviewQueue<KnownSource>;
  readonly #removals: SourceRemovals;
  #rules: SourceRules = { pull: [] };
  #latestFirstSeen = -Infinity;

  constructor(options: SourcesOptions) {
    this.#reviews = new ReviewQueue({
      clock: options.clock,
      signal: this.#end.signal,
      merge: options.merge,
      servedAs: (name) => this.#servedAs(name),
    });
    this.#options = options;
    this.#removals = new SourceRemovals(this.#sources, this.#sites, options, (source) => {
      this.#reviews.delete(source);
      this.#updateSiteOf(source);
    });
    this.#context = {
      maxSetBytes: MAX_SET_BYTES,
      ...options,
      // An offer can change owners and conflicts without changing what is published.
      offered: (name) => this.#changed(name),
      onHold: (event) => {
        options.onHold(event);
        if (event.part !== undefined) this.review([event.part]);
      },
      save: async (source) => {
        await this.#removals.pending(source.name);
        // A member's push is acknowledged only when the copy that its site serves is saved too.
        const site = this.#sites.of(source);
        if (site !== undefined) {
          await site.flush();
          const error = await site.saved();
          if (error !== undefined) throw new Error(error);
        }
        await options.store.save(source);
      },
      signal: this.#end.signal,
      expired: (source) => void this.#removals.removeWithSite(source, "expired"),
      changed: (source) => {
        this.#changed(source.name);
        this.#updateSiteOf(source);
      },
      judged: (source, inputs) => this.#reviews.judged(source, inputs),
      outdated: (source) => this.#reviews.schedule([source]),
      hasLost: (source) => this.#reviews.addLoser(source),
      siteOf: (member) => this.#sites.of(member),
    };
  }

  /**
   * Loads the stored sets and offers them, bypassing the guard. Each source keeps the resources
   * that it owned in the restored snapshot. If a source's file is corrupt or missing, its set is
   * rebuilt from the snapshot until it sends everything again. Stored holds are restored by the
   * next {@link configure}, when the settings of the guard are known.
   */
  async load({ served, origins }: Restored): Promise<void> {
    const bySource = servedBySource(served, origins);
    const stored = await this.#options.store.load();
    for (const one of [...stored].sort((a, b) => a.firstSeen - b.firstSeen)) this.#restore(one);
    // Without a snapshot, nothing tells whether a replica has stored these sets.
    for (const source of served.size === 0 ? this.#sources.values() : []) source.dropMarked();
    for (const [name, collections] of bySource) {
      if (this.#sources.has(name)) continue;
      if (!wasTakenOver(name, collections, this.#sources, this.#rules.pull)) {
        this.#recover(name, collections);
      }
    }
    const options = { changedAt: this.#options.clock.now(), causes: [{ kind: "start" }] } as const;
    // Offer what each source owned before offering its full set, so that no ownership changes.
    const offering = [...this.#sources.values()].filter(({ site }) => site === undefined);
    for (const source of offering) {
      const owned = ownedBefore(source, bySource.get(source.name) ?? new Map());
      this.#options.publisher.offer(source.name, owned, options);
      this.#changed(source.name);
    }
    for (const source of offering) source.offerAccepted(options.causes);
  }

  /** Returns the grants of a source, which need not be known here. */
  grantsOf(name: string): SourceGrants | undefined {
    return policyOf({ name }, this.#rules);
  }

  /** Applies new rules. Removes the sources that they do not allow, subject to the guard. */
  configure(rules: SourceRules): void {
    if (this.#end.signal.aborted) return;
    const before = this.#rules;
    this.#rules = rules;
    // Resources move between sources and sites in one snapshot.
    using _ = this.#options.publisher.pause();
    this.#handOver(before);
    const replaced = new Set<KnownSource>();
    const unconfigured: KnownSource[] = [];
    for (const source of this.#sources.values()) {
      if (source.hosts.setDomain(rules.domain)) {
        source.offerAccepted();
        this.#reviews.schedule([source]);
      }
      const policy = policyOf(source, rules);
      if (policy === undefined) {
        unconfigured.push(source);
        continue;
      }
      if (source.leaving) source.offerAccepted();
      source.leaving = false;
      source.applyPolicy(policy);
      source.offerHeld();
      const site = this.#sites.of(source);
      if (site && policy.site !== source.site && canReplace(source, site)) replaced.add(site);
      this.#sites.assign(source, policy.site);
    }
    for (const source of unconfigured) {
      if (replaced.has(source)) void this.#removals.remove(source, "unconfigured");
      else this.#removals.removeGuarded(source, rules);
    }
    for (const source of this.#sources.values()) this.#sites.update(source);
    this.review();
  }

  connect(info: SourceStreamInfo): ManagedConnection | { readonly refused: string } {
    const refused = this.refusal(info);
    if (refused !== undefined) return { refused };
    const { name } = info;
    const policy = policyOf(info, this.#rules);
    const namespaces = info.namespaces ?? policy!.namespaces;
    let source = this.#sources.get(name);
    if (source === undefined) {
      const idle = this.#sources.size >= EVICTION_SIZE ? this.#findIdle() : undefined;
      if (idle !== undefined) void this.#removals.remove(idle, "expired");
      source = this.#add({ name, set: emptySet(), firstSeen: this.#nextFirstSeen() });
    }
    using _ = this.#options.publisher.pause();
    source.applyPolicy({ ...policy, namespaces });
    this.#sites.assign(source, policy?.site);
    return source.connect(info);
  }

  standBy(name: string): SourceStandby | undefined {
    return this.#sources.get(name)?.standBy();
  }

  recordStandby(name: string, standby: ReportingMachine): void {
    this.#sources.get(name)?.recordStandby(standby);
  }

  refusal(info: SourceStreamInfo): string | undefined {
    const { name } = info;
    if (isSite(name)) return `the name ${name} is reserved for a site`;
    const namespaces = info.namespaces ?? policyOf(info, this.#rules)?.namespaces;
    if (namespaces === undefined) return `no rule allows source ${name}`;
    const source = this.#sources.get(name);
    if (source === undefined) {
      const isFull = this.#sources.size >= MAX_SOURCES && this.#findIdle() === undefined;
      return isFull ? `${REFUSAL_PHRASES.tooManySources}; the limit is ${MAX_SOURCES}` : undefined;
    }
    const losesAuthentication = isAuthenticated(source.namedBy) && !isAuthenticated(info.namedBy);
    if (!losesAuthentication || isPulled(name, this.#rules)) return undefined;
    return `${name} ${REFUSAL_PHRASES.authenticatedBefore} and must present a certificate or token`;
  }

  /**
   * Schedules a review of the sources that the merge's changes concern. `names` are reviewed in any
   * case, and a site with its members.
   */
  review(names: Iterable<string> = []): void {
    if (this.#sources.size === 0) return;
    this.#reviews.schedule([...names].flatMap((name) => this.#servedAs(name)));
  }

  /**
   * Reviews at once the sources that must not be published as they are. Call it before each
   * publication, with the entries that may have lost their TLS. See
   * {@link ReviewQueue.reviewWinners}.
   */
  reviewWinners(exposed: readonly MemberEntry[] = []): void {
    for (const { source, entry } of exposed) {
      for (const member of this.#servedAs(source)) member.holdBackMember(entry);
    }
    this.#reviews.reviewWinners();
  }

  /** Offers every accepted set again, after the process has become a replica or stopped being one. */
  offerAll(): void {
    for (const source of this.#sources.values()) {
      source.dropMarked();
      source.offerAccepted();
    }
    this.review(this.#sources.keys());
  }

  /** Returns the changes that wait for a confirmation. */
  holds(): Hold[] {
    return [...this.#sources.values()].flatMap((source) => {
      const { hold } = source;
      return hold === undefined ? [] : { ...hold, confirm: () => this.#confirm(source, hold.id) };
    });
  }

  /** Returns the objects of a source that wait for a confirmation. */
  heldObjects(name: string): readonly BlockedObject[] {
    return this.#sources.get(name)?.heldObjects ?? [];
  }

  /** Returns the status of each source, in the order in which they were first seen. */
  status(): readonly SourceStatus[] {
    return [...this.#sources.values()].map((source) => this.#statusOf(source));
  }

  /** Like {@link status}, for only the sources that have blocked or tolerated objects. */
  statusWithVerdicts(): readonly SourceStatus[] {
    return [...this.#sources.values()].filter(({ hasVerdicts }) => hasVerdicts)
      .map((source) => this.#statusOf(source));
  }

  /** Whether {@link status} would show every source as connected. */
  get areAllConnected(): boolean {
    return this.#sources.values().every((one) => (this.#sites.activeOf(one) ?? one).isConnected);
  }

  /** Returns the status of a known source. `differing` is set for a standby member of a site. */
  standing(name: string): (SourceStatus & { readonly differing: number | undefined }) | undefined {
    const source = this.#sources.get(name);
    if (source) this.#reviews.catchUp(source); // a hold may have ended since the last review
    return source && { ...source.status(), differing: this.#sites.standbyDifference(source) };
  }

  /** See {@link KnownSource.delivered}. */
  delivered(): Map<string, Collections> {
    return new Map(this.#sources.values().map(({ name, delivered }) => [name, delivered]));
  }

  /**
   * Lists the sources that connect to this receiver. The members of a site count as one. `leftAt`
   * gives the time at which a source disconnected, which may precede this process.
   */
  presence(leftAt: (source: string) => number | undefined = () => undefined): SitePresence[] {
    return this.#sources.values()
      .filter(({ name, site, isIdle }) =>
        site === undefined && !isIdle && !isPulled(name, this.#rules)
      )
      .map((source) => {
        const { name, state, since } = this.#sites.status(source);
        if (state === "connected") return { name, disconnectedAt: undefined };
        const members = isSite(name) ? this.#sites.members(source) : [source];
        const times = members.map((member) => leftAt(member.name) ?? since);
        return {
          name,
          disconnectedAt: times.length === 0 ? since : Math.min(since, Math.max(...times)),
        };
      }).toArray();
  }

  /** Whether a source or site that connects to this receiver is disconnected. */
  isAway(name: string): boolean {
    const source = this.#sources.get(name);
    if (source === undefined || isPulled(name, this.#rules)) return false;
    return !(this.#sites.activeOf(source) ?? source).isConnected;
  }

  /** Whether a source is known, and may write objects of this kind to this namespace. */
  mayHave(name: string, object: ObjectName): boolean {
    return this.#sources.get(name)?.mayHave(object) ?? false;
  }

  /** Returns the blocked changes of a source, or of a site's active member. */
  blockedChanges(name: string): BlockedChanges {
    const source = this.#sources.get(name);
    return source ? (this.#sites.activeOf(source) ?? source).blocked : BlockedChanges.NONE;
  }

  /** Returns the newest or the accepted set of each site, and of each inbound source outside a site. */
  inboundSets(which: "set" | "accepted" = "set"): Map<string, Collections> {
    const offering = this.#sources.values()
      .filter(({ name, site }) => site === undefined && !isPulled(name, this.#rules));
    return new Map(offering.map((one) => [one.name, one[which].collections]));
  }

  activeMember(name: string): string | undefined {
    const site = this.#sources.get(name);
    return site && this.#sites.activeOf(site)?.name;
  }

  has(name: string): boolean {
    return this.#sources.has(name);
  }

  /** Returns the identity of a known source. */
  find(name: string): Pick<KnownSource, "name" | "namedBy" | "site" | "stream"> | undefined {
    return this.#sources.get(name);
  }

  /** Whether the current state of every source is in the store. */
  get isSaved(): boolean {
    return this.#sources.values().every(({ isSaved }) => isSaved);
  }

  /** Removes a disconnected source, or a site with its members, bypassing the guard. */
  forget(name: string): Promise<ActionOutcome> {
    return this.#removals.request(name);
  }

  /** Stops reacting to changes. Call it before closing streams, or each close causes a failover. */
  stop(): void {
    this.#end.abort();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.stop();
    const saved = Promise.all([...this.#sources.values()].map((source) => source.flush()));
    await waitAtMost(this.#options.clock, CLOSE_TIMEOUT, saved);
  }

  /**
   * Returns a disconnected source without resources. Evicting those keeps a caller that tries many
   * names from locking others out.
   */
  #findIdle(): KnownSource | undefined {
    return this.#sources.values().find(({ name, isIdle }) => isIdle && !isSite(name));
  }

  /** Moves the resources of each edited `include` entry to its new name, where they stay served. */
  #handOver(before: SourceRules): void {
    for (const source of [...this.#sources.values()]) {
      if (policyOf(source, this.#rules) !== undefined) continue;
      const name = findSuccessor(source, this.#sources, before.pull, this.#rules.pull);
      if (name === undefined) continue;
      void this.#removals.remove(source, "replaced");
      if (this.#sources.has(name)) continue;
      const successor = this.#restore({ name, set: source.accepted, firstSeen: source.firstSeen });
      successor.offerAccepted();
      successor.recovered();
    }
  }

  #restore(stored: StoredSource): KnownSource {
    const { merge } = this.#options;
    const policy = policyOf(stored, this.#rules);
    if (policy) merge.allow(stored.name, rankingNamespaces(policy), policy.confined);
    merge.setGrants(stored.name, policy);
    return this.#add(stored);
  }

  #recover(name: string, collections: Collections): void {
    const { onEvent } = this.#options;
    const set = rebuiltSet(collections);
    this.#restore({ name, set, firstSeen: this.#nextFirstSeen() }).recovered();
    const resources = [...collections.values()].reduce((sum, { size }) => sum + size, 0);
    onEvent({ kind: "recovered", name, resources });
  }

  /** Returns a `firstSeen` later than all others, even if the clock was set back. */
  #nextFirstSeen(): number {
    return Math.max(this.#options.clock.now(), this.#latestFirstSeen + 1);
  }

  #add(stored: StoredSource): KnownSource {
    this.#latestFirstSeen = Math.max(this.#latestFirstSeen, stored.firstSeen);
    const source = new KnownSource(stored, this.#context);
    source.hosts.setDomain(this.#rules.domain);
    this.#sources.set(stored.name, source);
    this.#sites.add(source);
    return source;
  }

  #addSite(name: string): KnownSource {
    return this.#restore({ name, set: emptySet(), firstSeen: this.#nextFirstSeen() });
  }

  /** A site copies its set without a judgement, and its holds are those of its members. */
  #changed(name: string): void {
    if (isSite(name)) this.review([name]);
    else this.#reviews.changed(name);
  }

  #statusOf(source: KnownSource): SourceStatus {
    const isPulledSource = isPulled(source.name, this.#rules);
    return { ...this.#sites.status(source), ...(isPulledSource && { pulled: true }) };
  }

  #servedAs(name: string): KnownSource[] {
    const source = this.#sources.get(name);
    return source === undefined ? [] : [source, ...this.#sites.members(source)];
  }

  #updateSiteOf(source: KnownSource): void {
    // The members of a site that is being removed must not fail over to each other.
    const site = this.#sites.of(source);
    if (site && !this.#end.signal.aborted && policyOf(site, this.#rules)) this.#sites.update(site);
  }

  #confirm(source: KnownSource, id: string): void {
    if (source.hold?.id !== id) return;
    // Another source may have taken a name of the held change since the last review.
    for (const one of this.#servedAs(source.name)) this.#reviews.catchUp(one);
    source.confirm(id);
    if (source.leaving) void this.#removals.remove(source, "unconfigured");
  }
}
