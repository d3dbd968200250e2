/**
 * Leaves unhealthy endpoints, and new ones that have not passed, out of the served snapshots. The
 * monitor's results are collected briefly, saved, and only then served, so that a restart resumes
 * with the state that peers have.
 */
import { type Clock, waitAtMost } from "../../base/util/clock.ts";
import { SAVE_TIMEOUT } from "../../core/publish/publisher_status.ts";
import {
  type EndpointEditor,
  entriesOf,
  type OverlayInput,
  type ServiceEdit,
  workloadsOf,
} from "../../core/rollout/overlay.ts";
import type { FirstChecks } from "../../core/rollout/rollout.ts";
import type { Snapshot } from "../../core/snapshot/snapshot.ts";
import { machinesName, movedServiceOf } from "../../base/model/cluster_move.ts";
import type { Resource } from "../../base/model/resource.ts";
import { parseRecord } from "../../base/model/service_record.ts";
import { type CheckedService, CheckedServices } from "./checked_services.ts";
import { decide, neededAtOnce } from "./fail_open.ts";
import type { Monitor } from "./monitor_types.ts";
import { NewEndpoints, type SavedWaiting } from "./new_endpoints.ts";
import { RoutedSubsets } from "./routed_subsets.ts";
import { SelectedWorkloads } from "./selected_workloads.ts";
import { hasPassing, type SavedSpared, SparedEndpoints } from "./spared_endpoints.ts";
import { labelIfAllFailed, withdraw, withMerged } from "./withdraw.ts";
import { agreeOnWithdrawals, asWithdrawn, type Proposal } from "./withdraw_workloads.ts";
import { decodeEntry } from "../../base/wire/decode_entry.ts";
import type { HealthFile } from "../../core/store/state_file.ts";

/** Milliseconds for which results are collected into one save and one push. */
export const COLLECT = 50;

/** Each save writes all unhealthy targets, so this many of them add a millisecond to the wait. */
const TARGETS_PER_MS = 20;

/** Milliseconds that a shutdown waits for the last save. */
const CLOSE_TIMEOUT = 2000;

export interface HealthEditorOptions {
  readonly monitor: Monitor;
  readonly file: Pick<HealthFile, "save">;
  readonly clock: Clock;
  /** The endpoints that were waiting before a restart. */
  readonly waiting: readonly SavedWaiting[];
  readonly spared: readonly SavedSpared[];
  /** Whether the store had no snapshot at the start, so that every endpoint is new. */
  readonly isFirstStart?: boolean;
  /** Makes the overlay ask again about these services. */
  readonly refresh: (names: Iterable<string>, changedAt: number) => void;
  /** Called with the keys of the targets whose new state has just been served. */
  readonly onServed: (keys: readonly string[]) => void;
}

export class HealthEditor implements EndpointEditor, AsyncDisposable {
  /** Grows whenever the services, the served states or the decisions may have changed. */
  revision = 0;
  readonly services: CheckedServices;
  readonly newEndpoints: NewEndpoints;
  readonly spared: SparedEndpoints;
  readonly #options: HealthEditorOptions;
  /** The `goodUntil` of each target that is served as unhealthy. It trails the monitor by a save. */
  readonly #unhealthy = new Map<string, number>();
  readonly #ailing = new Set<string>();
  readonly #selected = new SelectedWorkloads();
  readonly #routed = new RoutedSubsets();
  readonly #closed = new AbortController();
  #pending = new Set<string>();
  #passes = 0;
  /** Whether the edge dials a receiver, which needs a label to know that a service has failed. */
  #hasReceiver = false;
  /** When the first unsaved change happened. */
  #unsavedSince: number | undefined;
  #loop: Promise<void> | undefined;
  #saving: Promise<void> | undefined;

  constructor(options: HealthEditorOptions) {
    this.#options = options;
    const { monitor, waiting, spared, isFirstStart = false } = options;
    this.services = new CheckedServices(monitor, this.#selected);
    this.newEndpoints = new NewEndpoints(
      this.services,
      this.#selected,
      monitor,
      waiting,
      isFirstStart,
    );
    this.spared = new SparedEndpoints(this.services, monitor, spared);
  }

  /** The services with an unhealthy endpoint in some version, in the order in which they got it. */
  get ailing(): ReadonlySet<string> {
    return this.#ailing;
  }

  get firstChecks(): FirstChecks {
    return { isRunning: this.newEndpoints.isChecking(), passes: this.#passes };
  }

  /** Whether a target is unhealthy in the state that is served. */
  isUnhealthy(key: string): boolean {
    return this.#unhealthy.has(key);
  }

  /** Saves and then serves the monitor's state of these targets. */
  changed(keys: Iterable<string>): void {
    for (const key of keys) this.#pending.add(key);
    this.#unsavedSince ??= this.#options.clock.now();
    if (!this.#closed.signal.aborted) this.#loop ??= this.#run();
  }

  follow(input: OverlayInput, changed: ReadonlySet<string>): readonly string[] {
    this.revision++;
    const names = changed.union(this.#selected.follow([input.newest, ...input.served]));
    // A target that starts as unhealthy is withdrawn at once, or it would be served until the save.
    const keys = this.services.update(input, names);
    if (keys.filter((key) => this.#adopt(key, this.#goodUntilOf(key))).length > 0) this.changed([]);
    for (const name of names) {
      const isAiling = this.services.versionsOf(name).some(({ endpoints }) =>
        endpoints.some(({ target }) => this.#unhealthy.has(target.key))
      );
      if (isAiling) this.#ailing.add(name);
      else this.#ailing.delete(name);
    }
    const { changes } = this.newEndpoints;
    const waiting = this.newEndpoints.follow(input, names);
    for (const name of waiting) {
      for (const version of this.services.versionsOf(name)) version.decision = undefined;
      for (const snapshot of new Set(input.served)) {
        const needed = this.#neededIn(snapshot, name, this.newEndpoints.keysOf(name));
        this.newEndpoints.admit(name, needed);
      }
      for (const key of this.newEndpoints.keysOf(name)) this.#options.monitor.expedite(key);
    }
    const spared = [...names].filter((name) => this.#reviewSpared(name));
    const failed = [...names, ...waiting].flatMap((
      name,
    ) => [...this.newEndpoints.failedOnTrial(name)]);
    const hasNews = this.newEndpoints.changes !== changes || spared.length + failed.length > 0;
    if (hasNews) this.changed(failed);
    const hadReceiver = this.#hasReceiver;
    this.#hasReceiver = input.newest.settings.sinks.some((sink) => !("kubernetes" in sink));
    const further = hadReceiver === this.#hasReceiver ? waiting : [...waiting, ...this.#ailing];
    const derived = [...names, ...further].map(machinesName)
      .filter((name) => input.served.some((snapshot) => entriesOf(snapshot).get(name)));
    return [...further, ...derived];
  }

  edit(name: string, snapshot: Snapshot): ServiceEdit | undefined {
    const entry = entriesOf(snapshot).get(name);
    const moved = movedServiceOf(name);
    const record = moved === undefined ? undefined : snapshot.services.get(moved);
    if (record === undefined || parseRecord(record).service.toCluster === undefined) {
      return this.#editOf(name, entry, snapshot);
    }
    // Both entries of a service with `toCluster` follow its one check.
    return { entry: this.#editOf(record.name, entry, snapshot)?.entry };
  }

  #editOf(name: string, entry: Resource | undefined, snapshot: Snapshot): ServiceEdit | undefined {
    if (!this.#ailing.has(name) && this.newEndpoints.keysOf(name).size === 0) return undefined;
    const record = snapshot.services.get(name);
    const service = this.services.versionsOf(name).find((one) => one.version === record?.version);
    const failed = this.#failedOf(service);
    const unproven = this.newEndpoints.indexesOf(service);
    if (failed.size + unproven.size === 0) return undefined;
    const { check } = service!.endpoints[0]!.target;
    const spared = this.spared.of(service!);
    const { decision, edit } = withdraw(record!, entry, failed, check, unproven, spared);
    service!.decision = decision;
    this.revision++;
    if (!this.#hasReceiver) return edit;
    return labelIfAllFailed(edit ?? { record: record!, entry }, record!, failed) ?? edit;
  }

  editWorkloads(snapshot: Snapshot): readonly Resource[] {
    if (workloadsOf(snapshot).size === 0) return [];
    const proposals = new Map<string, Proposal & { readonly service: CheckedService }>();
    for (const name of new Set([...this.#ailing, ...this.newEndpoints.names()])) {
      const record = this.#selected.recordOf(snapshot, name);
      if (record?.workloads === undefined) continue;
      const service = this.services.versionsOf(name).find((one) => one.version === record.version);
      if (service === undefined) continue;
      const healthCheck = service.endpoints[0]!.target.check;
      const checked = { ...parseRecord(record).service, healthCheck };
      const failed = this.#failedOf(service);
      const unproven = this.newEndpoints.indexesOf(service);
      const decision = decide(checked, failed, unproven, this.spared.of(service));
      proposals.set(name, { service, decision, workloads: record.workloads, failed });
    }
    const decisions = agreeOnWithdrawals(
      proposals,
      (one) => this.#selected.selecting(snapshot, one),
    );
    const withdrawn = new Set<string>();
    for (const [name, { service, workloads }] of proposals) {
      service.decision = decisions.get(name)!;
      this.revision++;
      for (const index of service.decision.withdrawn) withdrawn.add(workloads[index]!);
    }
    return Array.from(withdrawn, (name) => asWithdrawn(workloadsOf(snapshot).get(name)!));
  }

  /** Saves the results that are not saved yet, and serves no more. */
  async [Symbol.asyncDispose](): Promise<void> {
    this.#closed.abort();
    await this.#loop;
    if (this.#unsavedSince !== undefined || this.#saving) await this.#save(CLOSE_TIMEOUT);
  }

  async #run(): Promise<void> {
    const { clock, refresh, onServed } = this.#options;
    const { signal } = this.#closed;
    do {
      await clock.sleep(COLLECT + this.#unhealthy.size / TARGETS_PER_MS, signal);
      if (signal.aborted) break;
      const changedAt = this.#unsavedSince!;
      const batch = Array.from(this.#pending, (key) => [key, this.#goodUntilOf(key)] as const);
      const proven = new Set([...this.#pending].filter((key) => !this.newEndpoints.mustWait(key)));
      const reviewed = [...this.#usersOf([...this.#pending])].filter((name) => this.#review(name));
      this.#pending = new Set();
      await this.#save(SAVE_TIMEOUT);
      if (signal.aborted) break;
      const wereUnhealthy = new Set(batch.map(([key]) => key)).intersection(this.#unhealthy);
      const keys = batch.filter(([key, goodUntil]) => this.#adopt(key, goodUntil)).map(([key]) =>
        key
      );
      const names = this.#usersOf(keys).union(new Set(reviewed));
      for (const name of names) this.newEndpoints.endTrials(name, (key) => this.isUnhealthy(key));
      for (const name of this.#usersOf([...proven])) {
        if (!this.newEndpoints.admit(name, proven)) continue;
        names.add(name);
        this.#passes++;
      }
      if (names.size > 0) refresh(names, changedAt);
      onServed(keys.filter((key) => wereUnhealthy.has(key) !== this.isUnhealthy(key)));
    } while (this.#unsavedSince !== undefined);
    this.#loop = undefined;
  }

  /** Saves the monitor's state, but waits at most `budget` milliseconds. */
  async #save(budget: number): Promise<void> {
    const { clock, file, monitor } = this.#options;
    this.#unsavedSince = undefined;
    const items = [...monitor.saved(), ...this.newEndpoints.saved(), ...this.spared.saved()];
    const saving: Promise<void> = this.#saving = file.save(
      items.length > 0 ? items : undefined,
    ).then(() => {
      if (this.#saving === saving) this.#saving = undefined;
    });
    await waitAtMost(clock, budget, saving);
  }

  /** Applies the monitor's latest results to a service. Returns whether that changes what it gets. */
  #review(name: string): boolean {
    const isSparedAnew = this.#reviewSpared(name);
    return this.#dismissFailed(name) || isSparedAnew;
  }

  #reviewSpared(name: string): boolean {
    return this.spared.review(name, (key) => this.#unhealthy.has(key));
  }

  /** Takes out the endpoints that have failed on trial, if the service can do without them. */
  #dismissFailed(name: string): boolean {
    const { monitor } = this.#options;
    let failed = this.newEndpoints.failedOnTrial(name);
    if (failed.size === 0) return false;
    const unproven = this.newEndpoints.keysOf(name).union(this.newEndpoints.trialsOf(name));
    for (const snapshot of new Set(this.newEndpoints.served)) {
      failed = failed.difference(this.#neededIn(snapshot, name, unproven));
    }
    for (const version of this.services.versionsOf(name)) {
      const keys = new Set(version.endpoints.map(({ target }) => target.key));
      if (version.isServed && !hasPassing(version, monitor)) failed = failed.difference(keys);
      // A further pass may let the service do without those that stay.
      for (const key of keys) monitor.watch(key, "passed");
    }
    return this.newEndpoints.dismiss(name, failed);
  }

  /** Returns those of the `unproven` targets without which a served version would lack endpoints. */
  #neededIn(snapshot: Snapshot, name: string, unproven: ReadonlySet<string>): Set<string> {
    const record = this.#selected.recordOf(snapshot, name);
    const checked = this.services.versionsOf(name).find((one) => one.version === record?.version);
    const indexes = this.newEndpoints.indexesOf(checked, unproven);
    if (indexes.size === 0) return new Set();
    const entry = entriesOf(snapshot).get(name);
    const service = withMerged(parseRecord(record!).service, entry && decodeEntry(entry));
    const routed = this.#routed.of(snapshot, service.hosts);
    const needed = neededAtOnce(service, this.#failedOf(checked), indexes, routed);
    const endpoints = checked!.endpoints.filter(({ index = -1 }) => needed.has(index));
    return new Set(endpoints.map(({ target }) => target.key));
  }

  #usersOf(keys: readonly string[]): Set<string> {
    return new Set(keys.flatMap((key) => [...this.services.usersOf(key)]));
  }

  /** Returns the `goodUntil` of each unhealthy endpoint, by index. */
  #failedOf(service: CheckedService | undefined): Map<number, number> {
    const failed = new Map<number, number>();
    for (const { index, target } of service?.endpoints ?? []) {
      const goodUntil = this.#unhealthy.get(target.key);
      if (index !== undefined && goodUntil !== undefined) failed.set(index, goodUntil);
    }
    return failed;
  }

  #goodUntilOf(key: string): number | undefined {
    const health = this.#options.monitor.healthOf(key);
    return health?.state === "unhealthy" ? health.goodUntil : undefined;
  }

  /** Makes this the served state of a target. Returns whether that changed it. */
  #adopt(key: string, goodUntil: number | undefined): boolean {
    this.revision++;
    if (goodUntil === undefined || this.services.usersOf(key).size === 0) {
      return this.#unhealthy.delete(key);
    }
    const isNew = this.#unhealthy.get(key) !== goodUntil;
    this.#unhealthy.set(key, goodUntil);
    return isNew;
  }
}
