/**
 * Tracks the endpoints that an edit has added, and that wait for their check to pass. An endpoint is
 * new if no wave was served it before the edit, so a restart, a rename or a new check adds none.
 *
 * A new endpoint that its service cannot do without is served on trial, as are all endpoints of a new
 * service. If it fails, it goes back to waiting as soon as the service can spare it. Its trial ends
 * when it first passes, or becomes unhealthy.
 */
import { parseRecord } from "../../base/model/service_record.ts";
import type { OverlayInput } from "../../core/rollout/overlay.ts";
import type { Snapshot } from "../../core/snapshot/snapshot.ts";
import type { CheckedService, CheckedServices } from "./checked_services.ts";
import type { Monitor } from "./monitor_types.ts";
import { hasSameRules } from "./routed_subsets.ts";
import type { ResolvedRecord, SelectedWorkloads } from "./selected_workloads.ts";
import { ServedEndpoints } from "./served_endpoints.ts";
import { isSavedKeys, replaceKeys } from "./service_keys.ts";
import { checkedEndpoints } from "./target.ts";

/** The waiting endpoints of a service, as JSON in `health.state`. */
export interface SavedWaiting {
  readonly service: string;
  /** The keys of their targets. */
  readonly waiting: readonly string[];
}

export function isSavedWaiting(value: unknown): value is SavedWaiting {
  return isSavedKeys(value, "waiting");
}

const NONE: ReadonlySet<string> = new Set();

export class NewEndpoints {
  readonly #services: CheckedServices;
  readonly #selected: SelectedWorkloads;
  readonly #monitor: Monitor;
  /** The keys of the waiting targets, by service. No set is empty. */
  readonly #waiting = new Map<string, ReadonlySet<string>>();
  /** The keys of the targets on trial, by service, including those that wait again. */
  readonly #trials = new Map<string, ReadonlySet<string>>();
  readonly #isFirstStart: boolean;
  #input: OverlayInput | undefined;
  #changes = 0;

  constructor(
    services: CheckedServices,
    selected: SelectedWorkloads,
    monitor: Monitor,
    restored: readonly SavedWaiting[],
    isFirstStart: boolean,
  ) {
    this.#isFirstStart = isFirstStart;
    this.#services = services;
    this.#selected = selected;
    this.#monitor = monitor;
    for (const { service, waiting } of restored) this.#set(service, new Set(waiting));
  }

  /** Increases whenever an endpoint starts or stops waiting. */
  get changes(): number {
    return this.#changes;
  }

  /** Returns the services that have a waiting endpoint. */
  names(): Iterable<string> {
    return this.#waiting.keys();
  }

  keysOf(name: string): ReadonlySet<string> {
    return this.#waiting.get(name) ?? NONE;
  }

  /** The snapshots that the waves are served. */
  get served(): readonly Snapshot[] {
    return this.#input?.served ?? [];
  }

  /** Returns the keys of the targets on trial. Those that have passed are no longer among them. */
  trialsOf(name: string): ReadonlySet<string> {
    const keys = this.#trials.get(name);
    if (keys === undefined) return NONE;
    return new Set(keys.values().filter((key) => this.#isUnproven(key)));
  }

  /** Returns the indexes of the waiting endpoints in one version of a service, or of `keys`. */
  indexesOf(
    service: CheckedService | undefined,
    keys = service && this.#waiting.get(service.name),
  ): Set<number> {
    if (keys === undefined || service === undefined) return new Set();
    return new Set(
      service.endpoints.flatMap(({ target, index }) => keys.has(target.key) ? index ?? [] : []),
    );
  }

  /** Whether a new endpoint with this target has to wait: it has not passed, and can be checked. */
  mustWait(key: string): boolean {
    const health = this.#monitor.healthOf(key);
    return health?.state === "unhealthy" ||
      (health?.state === "unknown" && health.blocked === undefined);
  }

  /** Whether a waiting endpoint has no result yet, or one that is about to end its wait. */
  isChecking(): boolean {
    return this.#waiting.values().flatMap((keys) => keys).some((key) => {
      const { checkedAt, blocked } = this.#monitor.healthOf(key) ?? {};
      return !this.mustWait(key) || (checkedAt === undefined && blocked === undefined);
    });
  }

  /** Serves these targets of a service, on trial until they pass. Returns whether any was waiting. */
  admit(name: string, keys: ReadonlySet<string>): boolean {
    const admitted = this.keysOf(name).intersection(keys);
    if (admitted.size === 0) return false;
    this.#setTrials(name, this.trialsOf(name).union(admitted));
    return this.#set(name, this.keysOf(name).difference(admitted));
  }

  /** Returns the targets that are served on trial, and have failed their check. */
  failedOnTrial(name: string): Set<string> {
    const served = this.trialsOf(name).difference(this.keysOf(name));
    return new Set(
      served.values().filter((key) => {
        const { state, checkedAt, blocked } = this.#monitor.healthOf(key)!;
        return state === "unknown" && checkedAt !== undefined && blocked === undefined;
      }),
    );
  }

  /** Makes these targets on trial wait. Returns whether any was served. */
  dismiss(name: string, keys: ReadonlySet<string>): boolean {
    return this.#set(name, this.keysOf(name).union(keys));
  }

  /** Leaves the targets on trial that are served as unhealthy to the rules for those. */
  endTrials(name: string, isUnhealthy: (key: string) => boolean): void {
    const trials = this.trialsOf(name);
    const ended = new Set(trials.values().filter(isUnhealthy));
    this.admit(name, ended);
    this.#setTrials(name, trials.difference(ended));
  }

  saved(): SavedWaiting[] {
    return Array.from(this.#waiting, ([service, keys]) => {
      const trials = this.trialsOf(service);
      const isOver = (key: string): boolean => trials.has(key) && this.#monitor.isUnhealthy(key);
      return { service, waiting: [...keys].filter((key) => this.mustWait(key) && !isOver(key)) };
    }).filter(({ waiting }) => waiting.length > 0);
  }

  /**
   * Finds the new endpoints of the `changed` services, whose checks must be up to date. Returns the
   * services that may need a waiting endpoint now.
   */
  follow(input: OverlayInput, changed: ReadonlySet<string>): string[] {
    const previous = this.#input;
    this.#input = input;
    const before = (previous ?? input).served;
    const names = previous === undefined ? changed.union(this.#waiting) : changed;
    const isRemoved = (name: string): boolean =>
      [input.newest, ...input.served].some(({ services }) => services.get(name) === undefined);
    let removed: ServedEndpoints | undefined;
    // A service with a new name may be one that the same edit removes.
    const predecessors = (): ServedEndpoints =>
      removed ??= this.#servedIn(before, [...names].filter(isRemoved));
    const isAllNew = previous === undefined && this.#isFirstStart;
    const updates = [...names]
      .filter((name) =>
        this.#waiting.has(name) || this.#trials.has(name) ||
        this.#services.versionsOf(name).length > 0
      )
      .map((name) => [name, this.#findNew(name, isAllNew ? [] : before, predecessors)] as const);
    for (const [name, { waiting, trials }] of updates) {
      this.#set(name, waiting);
      this.#setTrials(name, trials);
    }
    const isRoutedAlike = before.length === input.served.length &&
      before.every((snapshot, index) => hasSameRules(snapshot, input.served[index]!));
    return isRoutedAlike ? [...names.intersection(this.#waiting)] : [...this.#waiting.keys()];
  }

  /** Returns the new targets in all versions of a service. `before` are the last served snapshots. */
  #findNew(
    name: string,
    before: readonly Snapshot[],
    predecessors: () => ServedEndpoints,
  ): { waiting: Set<string>; trials: Set<string> } {
    const records = this.#recordsIn(before, name);
    const waiting = new Set<string>();
    const trials = new Set<string>();
    const earlierTrials = this.trialsOf(name);
    const known = new Set<string>();
    for (const { version, endpoints } of this.#services.versionsOf(name)) {
      for (const { target: { key } } of earlierTrials.size > 0 ? endpoints : []) {
        if (earlierTrials.has(key)) trials.add(key);
      }
      if (records.has(version)) {
        for (const { target: { key } } of this.#waiting.has(name) ? endpoints : []) {
          if (this.keysOf(name).has(key)) waiting.add(key);
        }
        continue;
      }
      const served = records.size > 0 ? this.#servedIn(before, [name]) : predecessors();
      if (served.isEmpty) {
        for (const { target, index } of endpoints) if (index !== undefined) trials.add(target.key);
        continue;
      }
      const { newest, served: snapshots } = this.#input!;
      const { service } = parseRecord(this.#recordsIn([newest, ...snapshots], name).get(version)!);
      for (const { target: { key }, index } of endpoints) {
        if (index === undefined) continue;
        if (served.has(service.endpoints[index]!, service)) known.add(key);
        else if (this.mustWait(key)) waiting.add(key);
        else trials.add(key);
      }
    }
    // Endpoints at one address can share the check of a management port.
    const proven = known.difference(earlierTrials);
    return { waiting: waiting.difference(known), trials: trials.difference(proven) };
  }

  #isUnproven(key: string): boolean {
    const health = this.#monitor.healthOf(key);
    return health !== undefined && health.wasHealthy === undefined;
  }

  #setTrials(name: string, keys: ReadonlySet<string>): void {
    replaceKeys(this.#trials, name, keys);
    for (const key of keys) if (this.#isUnproven(key)) this.#monitor.watch(key, "failed");
  }

  /** Returns the endpoints of these services that are not waiting. */
  #servedIn(snapshots: readonly Snapshot[], names: readonly string[]): ServedEndpoints {
    const served = new ServedEndpoints();
    for (const name of names) {
      const keys = this.keysOf(name);
      for (const record of this.#recordsIn(snapshots, name).values()) {
        const { service } = parseRecord(record);
        const checked = keys.size === 0 ? [] : checkedEndpoints(service);
        const waiting = new Set(
          checked.filter((one) => keys.has(one.target.key)).map((one) => one.index),
        );
        for (const [index, endpoint] of service.endpoints.entries()) {
          if (!waiting.has(index)) served.add(endpoint, service);
        }
      }
    }
    return served;
  }

  /** Returns the records of a service by version. */
  #recordsIn(snapshots: readonly Snapshot[], name: string): Map<string, ResolvedRecord> {
    const records = [...new Set(snapshots)].flatMap((one) =>
      this.#selected.recordOf(one, name) ?? []
    );
    return new Map(records.map((record) => [record.version, record]));
  }

  /** Returns whether the keys differ from the present ones. */
  #set(name: string, keys: ReadonlySet<string>): boolean {
    const hasChanged = replaceKeys(this.#waiting, name, keys);
    if (hasChanged) this.#changes++;
    return hasChanged;
  }
}
