/**
 * An instance serves one merged set of its local resources and those of its sources (`union.ts`).
 * This file connects that merge to the rest of the instance: it applies the settings and grants,
 * supplies the merged set to the publisher, answers questions about conflicts, and logs them.
 */
import { RULE_KINDS, type SitePresence } from "../../base/model/shared_hosts.ts";
import type { Log } from "../../base/log/log.ts";
import type { Finding } from "../../base/model/finding.ts";
import { mergeModeOf, type Settings } from "../../base/model/settings.ts";
import type { TrafficObject } from "../../core/safety/resolve/needs.ts";
import { findExposedMembers, type MemberEntry } from "./exposed_members.ts";
import { OtherObjects } from "./other_objects.ts";
import { Origins } from "./origins.ts";
import { type Hidden, type Overlap, Union } from "./union.ts";
import { LOCAL_PART, type Merger } from "../../core/publish/source_states.ts";
import type { Snapshot } from "../../core/snapshot/snapshot.ts";
import { FindingLog } from "../../base/log/finding_log.ts";
import type { Resource } from "../../base/model/resource.ts";
import { ServedThreats } from "./served_threats.ts";
import { ServedHolders } from "./served_holders.ts";
import type { BlockedObject, ObjectName } from "../../base/model/blocks.ts";
import type { ServedOwners } from "../hosts/site_moves.ts";
import { AddressCollisions } from "./address_collisions.ts";
import { DnsSenders } from "./dns_senders.ts";
import { GroupedEntries } from "./grouped_entries.ts";
import type { ExistingHosts, SourceGrants } from "../grants/rights.ts";
import type { PendingEntries } from "./claim.ts";
import type { Sender } from "./senders.ts";
import { sourceLabel } from "../../core/convert/source_label.ts";
import type { SharedEntry } from "./shared_entry.ts";
import { offerOf } from "./entry_claim.ts";
import { canSucceed } from "../hosts/withdrawal.ts";
import { Withdrawals } from "./withdrawals.ts";
import type { Clock } from "../../base/util/clock.ts";
import type { Overlay } from "../../core/rollout/overlay.ts";
import type { SnapshotCache } from "../../core/snapshot/cache.ts";

/** Tells which sites are connected to this receiver. */
export interface SiteConnections {
  /** The times may precede this process. */
  presence(): readonly SitePresence[];
  /** The local configuration and pulled servers are never away. */
  isAway(name: string): boolean;
}

/** The parts that are needed to withdraw an absent site's endpoints from shared hosts. */
export interface WithdrawalParts {
  readonly clock: Clock;
  readonly sites: SiteConnections;
  readonly cache: Pick<SnapshotCache, "current">;
  readonly overlay: Pick<Overlay, "setFilter" | "refresh" | "delayedNames">;
}

/** Owns the union, which is created when the publisher requests it. */
export class MergeController implements Disposable {
  readonly #findingLog: FindingLog;
  /** Namespace limits, buffered until the merger is created. */
  readonly #allowed = new Map<
    string,
    readonly [namespaces: readonly string[], isConfined: boolean]
  >();
  readonly #holders = new ServedHolders();
  readonly #grouped = new GroupedEntries();
  readonly #collisions = new AddressCollisions();
  readonly #dnsSenders = new DnsSenders();
  /** The remote sources, by the label of their endpoints in a shared host. */
  readonly #byLabel = new Map<string, string>();
  readonly #withdrawals: Withdrawals | undefined;
  #union: Union | undefined;
  #others: OtherObjects | undefined;
  #threats: ServedThreats | undefined;
  #merger: Merger | undefined;

  /** Without `parts`, no endpoint is ever withdrawn. */
  constructor(log: Log, parts?: WithdrawalParts) {
    this.#findingLog = new FindingLog(log, { category: "source" });
    this.#withdrawals = parts && this.#createWithdrawals(log, parts);
  }

  /** Creates the merger. The publisher calls this once. Stored resources keep their owners. */
  readonly createMerger = (stored: Snapshot | undefined): Merger => {
    const served = stored === undefined ? {} : { served: stored.collections };
    const withdrawals = this.#withdrawals;
    const presenceOf = withdrawals && ((source: string) => withdrawals.presenceOf(source));
    const union = new Union({ merge: "refuse", presenceOf, ...served });
    if (stored !== undefined) setMerge(union, stored.settings);
    for (const [source, limits] of this.#allowed) union.allow(source, ...limits);
    this.#allowed.clear();
    this.#union = union;
    this.#others = new OtherObjects(union);
    this.#threats = new ServedThreats(union);
    const origins = new Origins(union);
    const grouped = this.#grouped;
    grouped.restore(stored?.collections);
    const collisions = this.#collisions;
    collisions.restore(stored?.collections);
    return this.#merger = {
      set: (source, collections) => {
        union.set(source, collections);
        if (source === LOCAL_PART) return;
        this.#dnsSenders.set(source, collections);
        if (collections === undefined) this.#byLabel.delete(sourceLabel(source));
        else this.#byLabel.set(sourceLabel(source), source);
      },
      get collections() {
        return collisions.update(grouped.update(union, origins.current()), union);
      },
      get origins() {
        return origins.current();
      },
    };
  };

  /**
   * Sets the namespace patterns that a source may write to, even before the source is added. An
   * empty list allows all. Returns true if the served resources changed.
   */
  allow(source: string, namespaces: readonly string[], isConfined = false): boolean {
    if (this.#union !== undefined) return this.#union.allow(source, namespaces, isConfined);
    this.#allowed.set(source, [namespaces, isConfined]);
    return false;
  }

  /** Undefined forgets the source. Returns true if the served resources may have changed. */
  setGrants(source: string, grants: SourceGrants | undefined): boolean {
    return this.#grouped.setGrants(source, grants);
  }

  /** Signals that every stored source has been restored. */
  finishRestore(): void {
    this.#union?.finishRestore();
    this.#currentGroups().restore(undefined);
    this.#collisions.finishRestore();
    this.#withdrawals?.update();
  }

  /** Applies the settings for shared hosts. Returns true if the served resources changed. */
  configure(settings: Settings): boolean {
    const before = this.#union?.collections;
    if (this.#union !== undefined) setMerge(this.#union, settings);
    this.#withdrawals?.configure(settings.receive?.withdrawAfter);
    return this.#union?.collections !== before;
  }

  /** Returns the sites that can take over from this one in at least one shared entry. */
  successorsOf(site: string): string[] {
    const withdrawals = this.#withdrawals;
    if (withdrawals === undefined) return [];
    const offers = [...this.sharedEntries()]
      .filter(({ sitesWithEndpoints }) => sitesWithEndpoints.has(site))
      .flatMap(({ claims }) => claims)
      .map((claim) => offerOf(claim, withdrawals.presenceOf(claim.source.name)));
    return offers.filter(canSucceed).map((offer) => offer.site).filter((other) => other !== site);
  }

  /** See {@link Withdrawals.withdrawUntil}. */
  withdrawUntil(site: string, hasReturned: () => boolean): void {
    this.#withdrawals?.withdrawUntil(site, hasReturned);
  }

  /** Returns the findings for names and hosts that several sources claim. */
  findings(): readonly Finding[] {
    return [
      ...this.#union?.findings() ?? [],
      ...this.#grouped.findings(),
      ...this.#collisions.findings(),
      ...this.#withdrawals?.findings() ?? [],
    ];
  }

  /** See {@link Union.shared}. */
  sharedEntries(): Iterable<SharedEntry> {
    return this.#union?.shared.values() ?? [];
  }

  /** Counts the conflicts by pair of sources. */
  overlaps(): readonly Overlap[] {
    return this.#union?.overlaps() ?? [];
  }

  /** Returns a source's resources that lost a conflict. */
  hidden(source: string): Iterable<Hidden> {
    return this.#union?.hidden(source) ?? [];
  }

  /**
   * See {@link GroupedEntries.notesOf}. Every push asks for the notes. Only DNS entries have notes,
   * so for a source without any, the merged collections are not built ahead of their publication.
   */
  notesOf(source: string): readonly BlockedObject[] {
    const groups = this.#dnsSenders.has(source) ? this.#currentGroups() : this.#grouped;
    return groups.notesOf(source);
  }

  /** See {@link Union.closedPolicies}. */
  closedPoliciesOf(source: string): readonly BlockedObject[] {
    return this.#union?.closedPolicies(source) ?? [];
  }

  /** Returns a source's entries whose change is not served because of their virtual IP. */
  collisionsOf(source: string): readonly BlockedObject[] {
    return this.#collisions.blocksOf(source);
  }

  /** See {@link Union.predict}. */
  predict(
    source: string,
    kind: string,
    resource: Resource,
    pending?: PendingEntries,
  ): Hidden | undefined {
    return this.#union?.predict(source, kind, resource, pending);
  }

  /** See {@link Union.joinedHosts}. */
  joinedHosts(source: string, entry: Resource): string[] {
    return this.#union?.joinedHosts(source, entry) ?? [];
  }

  /** See {@link Union.memberRulesOf}. */
  memberRulesOf(source: string, host: string): ReadonlyMap<string, readonly Resource[]> {
    return this.#union?.memberRulesOf(source, host) ?? new Map();
  }

  /** A source's own traffic rule does not count, because it may be a placeholder that has just won. */
  isServed(source: string, kind: string, { name, version }: Resource): boolean {
    if (RULE_KINDS.includes(kind) && this.#union?.owner(kind, name) === source) return false;
    return this.#union?.collections.get(kind)?.get(name)?.version === version;
  }

  hasOtherOwner(source: string, kind: string, name: string): boolean {
    return (this.#union?.owner(kind, name) ?? source) !== source;
  }

  ownershipFor(source: string): Omit<ServedOwners, "sent"> {
    return {
      source,
      ownerOf: ({ kind, name }) => this.#union?.owner(kind, name),
      servingSites: (host) => this.#union?.servingSites(host, source) ?? [],
    };
  }

  /** See {@link Union.otherSendersOf}. */
  otherSendersOf(object: ObjectName): Sender[] {
    return this.#union?.otherSendersOf(object) ?? [];
  }

  sourceWithLabel(label: string): string | undefined {
    return this.#byLabel.get(label);
  }

  /** See {@link OtherObjects.find}. */
  othersFor(source: string, kind: string, host: string): TrafficObject[] {
    return this.#others?.find(source, kind, host) ?? [];
  }

  /** Returns a source's served rules under which requests may leave in plaintext. */
  threatenedRulesOf(source: string): readonly BlockedObject[] {
    return this.#threats?.of(source) ?? [];
  }

  /** See {@link findExposedMembers}. */
  exposedMembers(last: Snapshot | undefined): MemberEntry[] {
    return this.#union && last ? findExposedMembers(this.#union, last) : [];
  }

  /** See {@link Union.takeAffected}. */
  takeAffected(): Iterable<string> {
    return [
      ...this.#union?.takeAffected() ?? [],
      ...this.#currentGroups().takeAffected(),
      ...this.#collisions.takeAffected(),
      ...this.#threats?.update() ?? [],
    ];
  }

  existingHostsOf(source: string, domain: string, reads: Set<string>): ExistingHosts {
    return {
      ...this.#holders.existingHostsOf(source, this.#merger, domain, reads),
      mayMerge: ({ name }, entry) => this.#union?.mayMerge(name, entry) ?? false,
    };
  }

  /** See {@link ServedHolders.takeChangedKeys}. */
  takeChangedHolders(): ReadonlyMap<string, ReadonlySet<string>> {
    return this.#holders.takeChangedKeys(this.#merger);
  }

  /** Call it after each publication. It applies the withdrawals, and logs new conflicts. */
  published(): void {
    this.#withdrawals?.update();
    this.#findingLog.logNow(this.findings());
  }

  [Symbol.dispose](): void {
    this.#withdrawals?.[Symbol.dispose]();
    this.#findingLog[Symbol.dispose]();
  }

  #createWithdrawals(log: Log, { clock, sites, cache, overlay }: WithdrawalParts): Withdrawals {
    const withdrawals = new Withdrawals({
      clock,
      sites: () => sites.presence(),
      isConnected: (name) => !sites.isAway(name),
      refresh: (names) => {
        if (cache.current) overlay.refresh([...names, ...overlay.delayedNames()], clock.now());
      },
      union: () => this.#union,
      onChanged: (restored) => {
        for (const source of restored) {
          log.logger("source").info("endpoints are no longer withdrawn", { source });
        }
        this.#findingLog.logNow(this.findings());
      },
    });
    overlay.setFilter((entry) => withdrawals.filter(entry));
    return withdrawals;
  }

  /** Reading the merger's collections brings the groups up to date. */
  #currentGroups(): GroupedEntries {
    void this.#merger?.collections;
    return this.#grouped;
  }
}

function setMerge(union: Union, settings: Settings): void {
  union.setMerge(mergeModeOf(settings), settings.receive?.mergeSameName);
}
