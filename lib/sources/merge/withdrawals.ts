/**
 * A site of a shared host may be leaving, disconnected for longer than `receive.withdrawAfter`, or
 * unhealthy. On a single receiver, this file detects such sites, and filters their endpoints out of
 * what peers get. The filter is applied outside the snapshots, so no guard, wave or pin delays it.
 */
import type { Clock } from "../../base/util/clock.ts";
import { SOURCE_LABEL, sourceLabel } from "../../core/convert/source_label.ts";
import { suspendedFinding, withdrawnFinding } from "../hosts/findings.ts";
import type { Presence } from "../hosts/offer.ts";
import { type Absences, findAbsences, NO_ABSENCES } from "../hosts/withdrawal.ts";
import type { Finding } from "../../base/model/finding.ts";
import type { Resource } from "../../base/model/resource.ts";
import type { SitePresence } from "../../base/model/shared_hosts.ts";
import { editEntry } from "../../core/snapshot/endpoints.ts";
import { decodeEntry } from "../../base/wire/decode_entry.ts";
import { SERVICE_ENTRY } from "../../core/snapshot/instances.ts";
import { hostsOfEntry } from "../../core/snapshot/entry_hosts.ts";
import { collectEndpoints, placeOf } from "./merge_endpoints.ts";
import type { SharedEntry } from "./shared_entry.ts";
import type { Union } from "./union.ts";

/** The interval at which connections are compared with the limit, in milliseconds. */
const INTERVAL = 500;

const MAX_FINDINGS = 50;

export interface WithdrawalOptions {
  readonly clock: Clock;
  /** The times may precede this process. */
  readonly sites: () => readonly SitePresence[];
  /** False only for a site that is away. The local configuration and pulled servers are not. */
  readonly isConnected: (site: string) => boolean;
  /** Has {@link Withdrawals.filter} applied again to these entries, and to a wave's older ones. */
  readonly refresh: (names: readonly string[]) => void;
}

interface WithdrawalHooks {
  readonly union: () => Pick<Union, "shared" | "owner" | "updateWithdrawals"> | undefined;
  /** `restored` are the sites that are no longer withdrawn from any host. */
  readonly onChanged: (restored: ReadonlySet<string>) => void;
}

export class Withdrawals implements Disposable {
  readonly #options: WithdrawalOptions & WithdrawalHooks;
  readonly #startedAt: number;
  /** The sites that are leaving, each with the test of whether it has returned. */
  readonly #leaving = new Map<string, () => boolean>();
  #after: number | undefined;
  #stop: AbortController | undefined;
  #absences = NO_ABSENCES;
  /** The last time at which an earlier process is known to have run. */
  #stoppedAt = -Infinity;
  /** The withdrawn sites as of the last {@link update}, by the name of the entry. */
  #applied: ReadonlyMap<string, SharedEntry["withdrawn"]> = new Map();

  constructor(options: WithdrawalOptions & WithdrawalHooks) {
    this.#options = options;
    this.#startedAt = options.clock.now();
  }

  /** `after` is `receive.withdrawAfter`, in milliseconds. Undefined restores all absent sites. */
  configure(after: number | undefined): void {
    if (after === this.#after) return;
    this.#after = after;
    this.#restart();
  }

  /** Withdraws a leaving site at once, from the hosts that have a successor. */
  withdrawUntil(site: string, hasReturned: () => boolean): void {
    const isNew = !this.#leaving.has(site);
    this.#leaving.set(site, hasReturned);
    if (!isNew) return;
    this.#decide();
    this.#restart();
  }

  presenceOf(site: string): Presence {
    // The absences are those of the last check, and the site may have returned since.
    const isConnected = this.#options.isConnected(site);
    if (!isConnected && this.#absences.absent.has(site)) return "absent";
    if (this.#leaving.has(site)) return "leaving";
    return isConnected ? "connected" : "disconnected";
  }

  /** Returns any version of an entry without the withdrawn sites' endpoints, unless it has no others. */
  filter(resource: Resource): Resource {
    const entry = this.#options.union()?.shared.get(resource.name) ?? this.#successorOf(resource);
    return entry?.withdrawn.size ? withoutWithdrawn(resource, entry) : resource;
  }

  /**
   * Applies the withdrawals. Call it after each publication, which pinned or delayed waves miss.
   */
  update(): void {
    const { refresh, onChanged } = this.#options;
    const before = this.#applied;
    const after = new Map(this.#withdrawing().map(([name, { withdrawn }]) => [name, withdrawn]));
    const names = new Set([...before.keys(), ...after.keys()]);
    const stale = [...names].filter((name) => before.get(name) !== after.get(name));
    this.#applied = after;
    if (stale.length === 0) return;
    refresh(stale);
    onChanged(sitesIn(before).difference(sitesIn(after)));
  }

  findings(): Finding[] {
    const findings = this.#withdrawing().take(MAX_FINDINGS)
      .map(([name, { withdrawn }]) => withdrawnFinding(name, [...withdrawn.keys()].sort()))
      .toArray();
    const spared = this.#sparedMembers();
    if (spared.length > 0) findings.push(suspendedFinding(spared));
    return findings;
  }

  [Symbol.dispose](): void {
    this.#stop?.abort();
  }

  #restart(): void {
    this.#stop?.abort();
    this.#stop = new AbortController();
    void this.#run(this.#stop.signal);
  }

  #decide(): void {
    this.#options.union()?.updateWithdrawals();
    this.update();
  }

  async #run(signal: AbortSignal): Promise<void> {
    this.#checkAbsences();
    while (this.#after !== undefined || this.#leaving.size > 0) {
      await this.#options.clock.sleep(INTERVAL, signal);
      if (signal.aborted) return;
      this.#checkAbsences();
    }
  }

  #checkAbsences(): void {
    const before = this.#absences;
    const { absent, spared } = this.#absences = this.#findAbsences();
    const returned = [...this.#leaving].filter(([, hasReturned]) => hasReturned());
    for (const [site] of returned) this.#leaving.delete(site);
    if (returned.length > 0 || !areEqual(absent, before.absent)) this.#decide();
    if (!areEqual(spared, before.spared)) this.#options.onChanged(new Set());
  }

  /**
   * Until this process has run for `receive.withdrawAfter`, it withdraws only the sites that the
   * previous process had withdrawn.
   */
  #findAbsences(): Absences {
    const after = this.#after;
    if (after === undefined || !this.#options.union()?.shared.size) return NO_ABSENCES;
    const now = this.#options.clock.now();
    const sites = this.#options.sites();
    for (const { disconnectedAt = Infinity } of sites) {
      if (disconnectedAt <= this.#startedAt) {
        this.#stoppedAt = Math.max(this.#stoppedAt, disconnectedAt);
      }
    }
    return findAbsences(sites, now - this.#startedAt >= after ? now : this.#stoppedAt, after);
  }

  /** A pinned or delayed wave may have a shared entry under a name that is no longer served. */
  #successorOf(resource: Resource): SharedEntry | undefined {
    if (this.#options.union()?.owner(SERVICE_ENTRY, resource.name) !== undefined) return undefined;
    const found = this.#withdrawing().find(([, { owner }]) =>
      hostsOfEntry(resource).some((host) => owner.hosts.includes(host))
    );
    return found?.[1];
  }

  #withdrawing(): IteratorObject<[string, SharedEntry]> {
    const shared = this.#options.union()?.shared ?? new Map<string, SharedEntry>();
    return shared.entries().filter(([, { withdrawn }]) => withdrawn.size > 0);
  }

  #sparedMembers(): string[] {
    const { spared } = this.#absences;
    if (spared.size === 0) return [];
    const entries = [...this.#options.union()?.shared.values() ?? []]
      .map(({ sitesWithEndpoints }) => sitesWithEndpoints)
      .filter(({ size }) => size > 1);
    return [...spared].filter((site) => entries.some((sites) => sites.has(site))).sort();
  }
}

/** An endpoint that no site has any more, as in a pinned snapshot, is attributed by its label. */
function withoutWithdrawn(
  resource: Resource,
  { owner, members, withdrawn }: SharedEntry,
): Resource {
  const decoded = decodeEntry(resource);
  if (decoded === undefined) return resource;
  const { ports } = decoded.entry;
  const stays = new Map<string, boolean>();
  for (const [{ name }, endpoints] of collectEndpoints(owner, members)) {
    for (const place of endpoints.map((one) => placeOf(one, ports))) {
      stays.set(place, stays.get(place) || !withdrawn.has(name));
    }
  }
  const labels = new Set(withdrawn.keys().map(sourceLabel));
  const endpoints = decoded.entry.endpoints.filter((one) =>
    stays.get(placeOf(one, ports)) ?? !labels.has(one.labels[SOURCE_LABEL] ?? "")
  );
  return endpoints.length === 0 ? resource : editEntry(resource, decoded, { endpoints });
}

function sitesIn(entries: ReadonlyMap<string, SharedEntry["withdrawn"]>): Set<string> {
  return new Set(entries.values().flatMap((withdrawn) => withdrawn.keys()));
}

function areEqual(a: ReadonlySet<string>, b: ReadonlySet<string>): boolean {
  return a.size === b.size && a.isSubsetOf(b);
}
