/**
 * Withdraws the endpoints of disconnected or unhealthy sites from shared hosts, restores them, and
 * reports on those hosts. Every replica does so. Each write names the version that it replaces, so
 * only one replica's write takes effect.
 */
import type { ReplicaContext } from "./delivery.ts";
import { removeExposedMembers } from "./absent_tls.ts";
import { AbsentPlacements } from "./absent_placements.ts";
import { SuspendedEntries } from "./suspended_entries.ts";
import { planWithdrawal, type SharedEntry } from "./sharing/withdrawal.ts";
import { listSharedHosts } from "./sharing/list_hosts.ts";
import { SharedEntries } from "./sharing/shared_entries.ts";
import { type Absences, findAbsences, NO_ABSENCES } from "../../sources/hosts/withdrawal.ts";
import type { WithdrawalReason } from "../../sources/hosts/verdict.ts";
import { leaseName } from "./lease_rules.ts";
import type { Finding } from "../../base/model/finding.ts";
import type { SharedHost } from "../../base/model/fleet.ts";
import { SERVICE_ENTRY, WORKLOAD_ENTRY } from "../../core/snapshot/instances.ts";
import { SELECTOR_KEY } from "../sink/live/spec_summary.ts";
import { mergeModeOf } from "../../base/model/settings.ts";
import {
  sameAddressFinding,
  SUSPENDED_RULE,
  suspendedFinding,
  withdrawnFinding,
} from "../../sources/hosts/findings.ts";
import { type LiveObject, ownerNameOf } from "../sink/live/objects.ts";
import { forEachConcurrently } from "../../base/util/semaphore.ts";
import { MAX_SLOW } from "../sink/write/step_queue.ts";
import { Writer } from "../sink/write/writer.ts";
import { isWithdrawn, WITHDRAWN } from "../sink/live/index_keys.ts";

/** Milliseconds. */
const CHECK_INTERVAL = 1000;

/** The time before a refused write or watch is tried again, in milliseconds. */
const RETRY_AFTER = 10_000;

const MAX_FINDINGS = 50;

export class SharedHosts {
  findings: readonly Finding[] = [];
  readonly #context: ReplicaContext;
  readonly #startedAt: number;
  readonly #entries: SharedEntries;
  readonly #placements: AbsentPlacements;
  readonly #suspended: SuspendedEntries;
  /** The state of the sites for which each entry last needed no change. */
  readonly #settled = new WeakMap<SharedEntry, string>();
  #failures: readonly Finding[] = [];
  #nextWrite = -Infinity;
  #nextWatch = -Infinity;
  /**
   * Whether withdrawal is off and has been undone. That happens only once, or this replica would
   * keep undoing the work of others while the setting is rolled out.
   */
  #hasRestoredAll = false;

  /** Runs as long as the cluster. */
  constructor(context: ReplicaContext) {
    const { cluster } = this.#context = context;
    this.#startedAt = cluster.clock.now();
    this.#entries = new SharedEntries(cluster.objects);
    this.#placements = new AbsentPlacements(context);
    this.#suspended = new SuspendedEntries(cluster);
    cluster.subscribe((live) => this.#entries.changed(live));
    cluster.repeat(() => this.#check(), CHECK_INTERVAL);
  }

  list(): SharedHost[] {
    const { directory: { records }, settings } = this.#context;
    if (mergeModeOf(settings()) === "refuse") return [];
    return listSharedHosts(this.#entries.read(), (site) => records.has(leaseName(site)));
  }

  async #check(): Promise<void> {
    const { cluster: { clock }, directory, settings } = this.#context;
    if (mergeModeOf(settings()) === "refuse") return this.#entries.clear();
    await this.#watch();
    const entries = this.#ownEntries();
    const after = settings().receive?.withdrawAfter;
    const needsSites = entries.some(({ withdrawn }) => after !== undefined || withdrawn.size > 0);
    const sites = needsSites ? directory.presence() ?? [] : [];
    const isActive = after !== undefined && clock.now() - this.#startedAt >= after;
    const absences = isActive ? findAbsences(sites, directory.now, after) : NO_ABSENCES;
    const restoresAll = after === undefined && !this.#hasRestoredAll;
    // An unhealthy site may be disconnected too. Assume so only until disconnections are known.
    const mayBeAbsent = after !== undefined && !isActive;
    const mayStayWithdrawn = (site: string, why: WithdrawalReason): boolean =>
      !restoresAll && (why === "absent" || mayBeAbsent) &&
      !directory.siteFacts(site)?.isConnected;
    const away = sites.filter(({ disconnectedAt }) => disconnectedAt !== undefined);
    const state = JSON.stringify([
      after,
      isActive,
      restoresAll,
      [...absences.absent],
      away.map(({ name }) => name),
    ]);
    const changes = entries.filter((entry) => this.#settled.get(entry) !== state).flatMap(
      (entry) => {
        const planned = planWithdrawal(entry, { ...absences, mayStayWithdrawn });
        if (planned.length === 0) this.#settled.set(entry, state);
        return planned;
      },
    );
    if (clock.now() >= this.#nextWrite) {
      await this.#write(changes, entries);
      this.#hasRestoredAll = after === undefined && this.#failures.length === 0;
    }
    this.#report(absences, after === undefined ? undefined : directory.problem);
  }

  /** A replica without sources has no other reason to watch. */
  async #watch(): Promise<void> {
    const { cluster } = this.#context;
    if (cluster.clock.now() < this.#nextWatch) return;
    this.#nextWatch = cluster.clock.now() + RETRY_AFTER;
    for (const namespace of cluster.namespaces ?? [""]) {
      for (const kind of [SERVICE_ENTRY, WORKLOAD_ENTRY]) await cluster.watch({ kind, namespace });
    }
  }

  /** A cluster may have several receivers, each with its own Leases and settings. */
  #ownEntries(): SharedEntry[] {
    const { records } = this.#context.directory;
    return this.#entries.read()
      .filter(({ bySite }) => bySite.keys().some((site) => records.has(leaseName(site))));
  }

  /** Restores first, so that no host is left without endpoints. */
  async #write(changes: readonly LiveObject[], entries: readonly SharedEntry[]): Promise<void> {
    const failures: Finding[] = [];
    for (const restores of [true, false]) {
      const part = changes.filter((one) => isWithdrawn(one) === restores);
      const bySite = Map.groupBy(part, (one) => ownerNameOf(one)!);
      await forEachConcurrently(bySite, MAX_SLOW, async ([site, workloads]) => {
        failures.push(...await this.#writeSite(site, workloads, restores));
      });
    }
    failures.push(...await this.#placements.remove(entries));
    failures.push(...await this.#suspended.resume(entries));
    failures.push(...await removeExposedMembers(entries, this.#context));
    this.#failures = failures;
    if (failures.length > 0) this.#nextWrite = this.#context.cluster.clock.now() + RETRY_AFTER;
  }

  async #writeSite(
    site: string,
    workloads: readonly LiveObject[],
    restores: boolean,
  ): Promise<Finding[]> {
    const { cluster, leases, log } = this.#context;
    // The watch of the Leases may lag. A site that returns after this read restores its endpoints.
    const isForAbsence = !restores && workloads.some(({ isUnhealthy }) => !isUnhealthy);
    if (isForAbsence && await leases.isHeld(site, cluster.signal)) return [];
    const writer = new Writer(cluster, site, cluster.signal, undefined);
    const failures: Finding[] = [];
    let count = 0;
    for (const live of workloads) {
      const value = restores
        ? live.selectedAs!.replace(WITHDRAWN, "")
        : live.selectedAs + WITHDRAWN;
      const result = await writer.update(live, { spec: { labels: { [SELECTOR_KEY]: value } } });
      if (result === "updated") count++;
      else if (result !== undefined) failures.push(result.problem);
    }
    const action = restores
      ? "restored withdrawn endpoints"
      : "withdrew the endpoints of a disconnected or unhealthy site";
    if (count > 0) log.info(action, { source: site, count });
    return failures;
  }

  #report({ spared }: Absences, obstacle: string | undefined): void {
    const entries = this.#ownEntries();
    const sameAddresses = entries.flatMap(({ live, sameAddresses }) =>
      sameAddresses.map(({ address, sites }) => sameAddressFinding(live.name, address, sites))
    );
    const withdrawals = entries.filter(({ withdrawn }) => withdrawn.size > 0)
      .map(({ live, withdrawn }) => withdrawnFinding(live.name, [...withdrawn.keys()].sort()));
    const kept = [...spared].filter((site) =>
      entries.some(({ bySite }) => bySite.size > 1 && bySite.has(site))
    );
    const findings = [this.#failures, sameAddresses, withdrawals]
      .flatMap((some) => some.slice(0, MAX_FINDINGS));
    if (kept.length > 0) findings.push(suspendedFinding(kept.sort()));
    if (obstacle !== undefined) {
      const message = `receive.withdrawAfter has no effect: ${obstacle}`;
      findings.push({ severity: "warning", rule: SUSPENDED_RULE, message });
    }
    if (JSON.stringify(findings) === JSON.stringify(this.findings)) return;
    this.findings = findings;
    this.#context.onProblems();
  }
}
