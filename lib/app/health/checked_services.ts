/**
 * Indexes the services with ordinary checks, and keeps the monitor's targets equal to theirs. The
 * waves and the newest snapshot can each have another version of a service.
 */
import { parseRecord } from "../../base/model/service_record.ts";
import type { OverlayInput } from "../../core/rollout/overlay.ts";
import { choosesPrimary, mayHaveCheck } from "./check_marker.ts";
import type { Decision } from "./fail_open.ts";
import type { Monitor } from "./monitor_types.ts";
import type { ResolvedRecord, SelectedWorkloads } from "./selected_workloads.ts";
import { addressOfKey, type CheckedEndpoint, checkedEndpoints } from "./target.ts";

/** One version of a service that has a check. */
export interface CheckedService {
  readonly name: string;
  readonly version: string;
  readonly endpoints: readonly CheckedEndpoint[];
  readonly workloads: ResolvedRecord["workloads"];
  /** Whether the version has no check of its own, and uses the results of the newest version. */
  readonly isBorrowed: boolean;
  /** Whether a wave has this version. Otherwise it is checked so that it is known when released. */
  isServed: boolean;
  /** Set while the version is served and has unhealthy or waiting endpoints. */
  decision: Decision | undefined;
}

export class CheckedServices {
  readonly #monitor: Monitor;
  readonly #selected: SelectedWorkloads;
  readonly #byName = new Map<string, readonly CheckedService[]>();
  /** The names of the services that use each target. */
  readonly #users = new Map<string, Set<string>>();

  constructor(monitor: Monitor, selected: SelectedWorkloads) {
    this.#selected = selected;
    this.#monitor = monitor;
  }

  get size(): number {
    return this.#byName.size;
  }

  names(): Iterable<string> {
    return this.#byName.keys();
  }

  versionsOf(name: string): readonly CheckedService[] {
    return this.#byName.get(name) ?? [];
  }

  usersOf(key: string): ReadonlySet<string> {
    return this.#users.get(key) ?? new Set();
  }

  /** Brings these services up to date. Returns the keys of the targets that began or ended. */
  update({ newest, served }: OverlayInput, names: Iterable<string>): string[] {
    const added: CheckedService[] = [];
    const removed: CheckedService[] = [];
    for (const name of names) {
      const before = this.versionsOf(name);
      const own = (record: ResolvedRecord | undefined) =>
        before.find(({ version, isBorrowed }) => version === record?.version && !isBorrowed) ??
          (record && read(record));
      const newestRecord = this.#selected.recordOf(newest, name);
      const latest = own(newestRecord);
      const after: CheckedService[] = [];
      for (const [index, snapshot] of [...served, newest].entries()) {
        const record = snapshot === newest ? newestRecord : this.#selected.recordOf(snapshot, name);
        if (record === undefined || after.some(({ version }) => version === record.version)) {
          continue;
        }
        const service = record.version === latest?.version
          ? latest
          : own(record) ?? (latest && borrow(record, latest));
        if (service === undefined) continue;
        if (!before.includes(service)) added.push(service);
        service.isServed = index < served.length;
        service.decision = undefined;
        after.push(service);
      }
      removed.push(...before.filter((one) => !after.includes(one)));
      this.#index(name, before, after);
    }
    // A target that is added before its predecessor goes takes over its state.
    const [starting, ending] = [added, removed].map((some) => some.flatMap(targetsOf));
    const begun = starting!.filter(({ key }) => this.#monitor.healthOf(key) === undefined);
    for (const target of starting!) this.#monitor.add(target);
    for (const { key } of ending!) this.#monitor.remove(key);
    return [...begun, ...ending!.filter(({ key }) => !this.#users.has(key))].map(({ key }) => key);
  }

  #index(name: string, before: readonly CheckedService[], after: readonly CheckedService[]): void {
    if (before.length === after.length && before.every((one) => after.includes(one))) {
      if (after.length > 1) this.#byName.set(name, after);
      return;
    }
    for (const { key } of before.flatMap(targetsOf)) {
      const users = this.#users.get(key);
      if (users?.delete(name) && users.size === 0) this.#users.delete(key);
    }
    for (const { key } of after.flatMap(targetsOf)) {
      this.#users.set(key, (this.#users.get(key) ?? new Set<string>()).add(name));
    }
    if (after.length === 0) this.#byName.delete(name);
    else this.#byName.set(name, after);
  }
}

function read(record: ResolvedRecord): CheckedService | undefined {
  if (!mayHaveCheck(record) || choosesPrimary(record)) return undefined;
  return versionOf(record, checkedEndpoints(parseRecord(record).service), false);
}

/**
 * Applies the results of `latest` to an older version without a check, so that a pin or a later wave
 * does not serve an endpoint that is known to be dead. It starts no further checks.
 */
function borrow(record: ResolvedRecord, latest: CheckedService): CheckedService | undefined {
  if (choosesPrimary(record)) return undefined;
  const targets = new Map(targetsOf(latest).map((target) => [addressOfKey(target.key), target]));
  const healthCheck = latest.endpoints[0]!.target.check;
  const endpoints = checkedEndpoints({ ...parseRecord(record).service, healthCheck })
    .flatMap((endpoint) => {
      const target = targets.get(addressOfKey(endpoint.target.key));
      return target === undefined ? [] : [{ ...endpoint, target }];
    });
  return versionOf(record, endpoints, true);
}

function versionOf(
  { name, version, workloads }: ResolvedRecord,
  endpoints: readonly CheckedEndpoint[],
  isBorrowed: boolean,
): CheckedService | undefined {
  if (endpoints.length === 0) return undefined;
  return { name, version, endpoints, workloads, isBorrowed, isServed: false, decision: undefined };
}

function targetsOf({ endpoints }: CheckedService) {
  return endpoints.map(({ target }) => target);
}
