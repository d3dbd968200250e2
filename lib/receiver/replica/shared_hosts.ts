/**
 * Withdraws the endpoints of disconnected sites, and reports on the hosts that sites share. Every
 * replica does so. Each write names the version that it replaces, so only one takes effect.
 */
import type { ReplicaContext } from "./delivery.ts";
import {
  findSameAddresses,
  findSharedHosts,
  planWithdrawal,
  type SharedHost,
} from "./sharing/withdrawal.ts";
import { type Absences, findAbsences, NO_ABSENCES } from "../../model/shared_hosts.ts";
import type { Finding } from "../../model/finding.ts";
import { SERVICE_ENTRY, WORKLOAD_ENTRY } from "../../snapshot/instances.ts";
import { SELECTOR_KEY } from "../../sinks/kubernetes/spec_summary.ts";
import { mergeModeOf } from "../../model/settings.ts";
import {
  sameAddressFinding,
  SUSPENDED_RULE,
  suspendedFinding,
  withdrawnFinding,
} from "../../model/shared_host_findings.ts";
import { type LiveObject, ownerNameOf } from "../../sinks/kubernetes/objects.ts";
import { forEachConcurrently } from "../../base/semaphore.ts";
import { MAX_SLOW } from "../../sinks/kubernetes/steps.ts";
import { Writer } from "../../sinks/kubernetes/writer.ts";
import { isWithdrawn, WITHDRAWN } from "../../sinks/kubernetes/index_keys.ts";

/** Milliseconds. */
const CHECK_INTERVAL = 1000;

/** The time before a refused write or watch is tried again, in milliseconds. */
const RETRY_AFTER = 10_000;

const MAX_FINDINGS = 50;

export class SharedHosts {
  findings: readonly Finding[] = [];
  readonly #context: ReplicaContext;
  readonly #startedAt: number;
  /** Undefined after a change in the cluster. */
  #hosts: readonly SharedHost[] | undefined;
  #sameAddresses: readonly Finding[] = [];
  #failures: readonly Finding[] = [];
  #leaseCount = 0;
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
    cluster.subscribe(({ kind }) => {
      if (kind === SERVICE_ENTRY || kind === WORKLOAD_ENTRY) this.#hosts = undefined;
    });
    cluster.repeat(() => this.#check(), CHECK_INTERVAL);
  }

  async #check(): Promise<void> {
    const { cluster: { clock }, directory, settings } = this.#context;
    if (mergeModeOf(settings()) === "refuse") return;
    await this.#watch();
    if (directory.records.size !== this.#leaseCount) this.#hosts = undefined;
    this.#leaseCount = directory.records.size;
    const hosts = this.#currentHosts();
    const after = settings().receive?.withdrawAfter;
    const sites = hosts.length === 0 ? [] : directory.presence() ?? [];
    const isActive = after !== undefined && clock.now() - this.#startedAt >= after;
    const absences = isActive ? findAbsences(sites, directory.now, after) : NO_ABSENCES;
    const connected = new Set(
      sites.flatMap((one) => one.disconnectedAt === undefined ? one.name : []),
    );
    const restoresAll = after === undefined && !this.#hasRestoredAll;
    const mayStayWithdrawn = (site: string) => !restoresAll && !connected.has(site);
    const changes = hosts.flatMap((host) =>
      planWithdrawal(host, { ...absences, mayStayWithdrawn })
    );
    if (clock.now() >= this.#nextWrite) {
      await this.#write(changes);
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

  #currentHosts(): readonly SharedHost[] {
    if (this.#hosts !== undefined) return this.#hosts;
    const { cluster, directory } = this.#context;
    // A cluster may have several receivers, each with its own Leases and settings.
    const sites = new Set(directory.records.values().map(({ owner }) => owner));
    this.#hosts = findSharedHosts(cluster.objects).filter(({ bySite }) =>
      !sites.isDisjointFrom(bySite)
    );
    this.#sameAddresses = this.#hosts.flatMap((host) =>
      findSameAddresses(host).map(([address, sites]) =>
        sameAddressFinding(host.name, address, sites)
      )
    );
    return this.#hosts;
  }

  /** Restores first, so that no host is left without endpoints. */
  async #write(changes: readonly LiveObject[]): Promise<void> {
    const failures: Finding[] = [];
    for (const restores of [true, false]) {
      const part = changes.filter((one) => isWithdrawn(one) === restores);
      const bySite = Map.groupBy(part, (one) => ownerNameOf(one)!);
      await forEachConcurrently(bySite, MAX_SLOW, async ([site, workloads]) => {
        failures.push(...await this.#writeSite(site, workloads, restores));
      });
    }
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
    const hosts = this.#currentHosts();
    const withdrawn = hosts.flatMap(({ name, bySite }) => {
      const sites = [...bySite.keys()].filter((site) => bySite.get(site)!.some(isWithdrawn));
      return sites.length === 0 ? [] : withdrawnFinding(name, sites.sort());
    });
    const kept = [...spared].filter((site) => hosts.some(({ bySite }) => bySite.has(site)));
    const findings = [this.#failures, this.#sameAddresses, withdrawn]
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
