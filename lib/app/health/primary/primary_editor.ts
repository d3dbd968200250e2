/**
 * Serves one endpoint of each service with `healthCheck.primary`, and the route that ends the
 * connections to the previous one. A switch is served first and saved right after: if the process
 * dies in between, its first checks repeat the switch.
 */
import type { ServedPrimary } from "../../../base/model/primary.ts";
import type { Resource } from "../../../base/model/resource.ts";
import { parseRecord } from "../../../base/model/service_record.ts";
import type { Clock } from "../../../base/util/clock.ts";
import { STORED_WEIGHT } from "../../../core/convert/switch_route.ts";
import {
  type EndpointEditor,
  entriesOf,
  type OverlayInput,
  type ServiceEdit,
} from "../../../core/rollout/overlay.ts";
import type { Snapshot } from "../../../core/snapshot/snapshot.ts";
import { endpointsInService } from "../../../core/convert/drain.ts";
import { choosesPrimary } from "../check_marker.ts";
import { withEndpoints } from "../withdraw.ts";
import type { PrimaryChecks } from "./checks.ts";
import type { SavedChoices } from "./choices.ts";
import { PrimaryService, type Switch } from "./primary_service.ts";
import { type Weighted, weightedRoutes } from "./routes.ts";

/** Milliseconds for which a publication waits for the first checks of a service without a choice. */
export const FIRST_CHECKS = 5000;

/**
 * Milliseconds by which the route follows a switch of DNS endpoints. A proxy connects to the old
 * endpoint until it has resolved the new one, and the route must end those connections too.
 */
export const RESOLVE_TIME = 1000;

export interface PrimaryEditorOptions {
  readonly checks: PrimaryChecks;
  readonly clock: Clock;
  readonly saved: readonly SavedChoices[];
  /** Returns the edited snapshot of the first wave. */
  readonly served: () => Snapshot | undefined;
  /** Returns the choice of the site's active edge, while this one stands by. */
  readonly leadOf?: (service: string) => ServedPrimary | undefined;
  /** Makes the overlay ask again about these services. */
  readonly refresh: (names: Iterable<string>, changedAt: number) => void;
  /** Called when {@link PrimaryEditor.saved} has changed. */
  readonly onChange: () => void;
  /** Called whenever a service has been judged again, or has gone. */
  readonly onJudged: (name: string, switches: readonly Switch[]) => void;
}

interface RouteDelay {
  /** The weight that the route keeps meanwhile. */
  readonly weight: number;
  readonly replacement: number;
  readonly timer: AbortController;
}

export class PrimaryEditor implements EndpointEditor, Disposable {
  readonly #options: PrimaryEditorOptions;
  readonly #services = new Map<string, PrimaryService>();
  readonly #routeDelays = new Map<string, RouteDelay>();
  /** The snapshots that the rollout gives to the waves, and those that they have meanwhile. */
  #offered: readonly Snapshot[] = [];
  #served: readonly Snapshot[] = [];
  #wait: { readonly timer: AbortController; isOverdue: boolean } | undefined;
  #isClosed = false;

  constructor(options: PrimaryEditorOptions) {
    this.#options = options;
    for (const { service, primaries } of options.saved) {
      this.#services.set(service, new PrimaryService(primaries));
    }
  }

  get services(): ReadonlyMap<string, PrimaryService> {
    return this.#services;
  }

  mustWait({ served }: OverlayInput, names: ReadonlySet<string>): boolean {
    this.#offered = served;
    for (const name of this.#update(names)) {
      // The wait depends only on first choices. `follow` judges the other services that remain.
      if (this.#services.get(name)?.isWaiting ?? true) this.#choose(name);
    }
    const isWaiting = this.#services.values().some((one) => one.isWaiting);
    if (isWaiting) this.#startWait();
    else this.#endWait();
    return isWaiting;
  }

  follow({ served }: OverlayInput, names: ReadonlySet<string>): void {
    this.#served = served;
    for (const name of this.#update(names)) this.#choose(name);
  }

  edit(name: string, snapshot: Snapshot): ServiceEdit | undefined {
    const record = this.#services.has(name) ? snapshot.services.get(name) : undefined;
    const version = record && this.#services.get(name)!.versions.get(record.version);
    if (version?.served === undefined) return undefined;
    const endpoint = version.service.endpoints[version.served.index]!;
    return withEndpoints(record!, entriesOf(snapshot).get(name), [endpoint]);
  }

  editRoutes(snapshot: Snapshot): readonly Resource[] {
    const weighted: Weighted[] = [];
    for (const [name, { versions }] of this.#services) {
      const { service, served } = versions.get(snapshot.services.get(name)?.version ?? "") ?? {};
      if (!service?.primary || served === undefined) continue;
      const delay = this.#routeDelays.get(name);
      const { weight } = delay?.replacement === served.choice.weight ? delay : served.choice;
      weighted.push({ service, weight });
    }
    return weightedRoutes(snapshot, weighted);
  }

  /** Applies the new results of these services. */
  checked(names: Iterable<string>): void {
    const switched = [...names].filter((name) => this.#choose(name));
    if (switched.length > 0) this.#options.refresh(switched, this.#options.clock.now());
  }

  saved(): SavedChoices[] {
    return Array.from(this.#services, ([service, one]) => ({ service, primaries: one.saved() }))
      .filter(({ primaries }) => primaries.length > 0);
  }

  /** Forgets the saved choices of the services that no snapshot has. */
  dropRestored(): void {
    for (const [name, { versions }] of this.#services) {
      if (versions.size === 0) this.#services.delete(name);
    }
  }

  [Symbol.dispose](): void {
    this.#isClosed = true;
    this.#endWait();
    for (const { timer } of this.#routeDelays.values()) timer.abort();
  }

  /** Brings the versions and the checks of these services up to date. Returns those to judge. */
  #update(names: ReadonlySet<string>): string[] {
    const snapshots = [...new Set([...this.#offered, ...this.#served])];
    const changed = [...names].flatMap((name) => {
      const records = snapshots.flatMap(({ services }) => services.get(name) ?? [])
        .filter(choosesPrimary);
      return records.length > 0 || this.#services.has(name) ? [{ name, records }] : [];
    });
    // A renamed service takes over before its predecessor goes.
    for (const { name, records } of changed) {
      if (!this.#services.has(name)) this.#services.set(name, this.#successor(name, records[0]!));
    }
    for (const { name, records } of changed) this.#setRecords(name, records);
    return changed.map(({ name }) => name);
  }

  #setRecords(name: string, records: readonly Resource[]): void {
    const service = this.#services.get(name)!;
    const before = [...service.versions.keys()].join();
    service.setRecords(records);
    const targets = [...service.versions.values()].flatMap((one) => one.targets);
    this.#options.checks.set(name, targets);
    // A restored service that has had no version yet may still come with the configuration.
    const isGone = records.length === 0 && before !== "";
    if (isGone) this.#services.delete(name);
    if (before !== [...service.versions.keys()].join()) this.#options.onChange();
  }

  /** Returns the state of a new name, with the choices of the service that it replaces. */
  #successor(name: string, record: Resource): PrimaryService {
    const { service } = parseRecord(record);
    const snapshot = [...this.#offered, ...this.#served]
      .find(({ services }) => services.get(name) === record)!;
    for (const [other, state] of this.#services) {
      const isReplaced = snapshot.services.get(other) === undefined;
      if (isReplaced && state.isPredecessorOf(service)) return new PrimaryService(state.saved());
    }
    return new PrimaryService();
  }

  /** Returns whether a served endpoint has changed. */
  #choose(name: string): boolean {
    const { checks, clock, onChange, onJudged } = this.#options;
    const switches = this.#services.get(name)?.choose({
      streakOf: (target) => checks.resultOf(target),
      formerAddresses: () => this.#formerAddresses(name),
      isOverdue: this.#wait?.isOverdue ?? false,
      lead: this.#options.leadOf?.(name),
      now: clock.now(),
    }) ?? [];
    for (const one of switches) this.#delayRoute(name, one);
    onJudged(name, switches);
    if (switches.length > 0) onChange();
    return switches.length > 0;
  }

  /** Returns what is served under this name, or else under the names that the edit removes. */
  #formerAddresses(name: string): ReadonlySet<string> {
    const before = this.#options.served()?.services;
    if (before === undefined) return new Set();
    const names = before.get(name) ? [name] : this.#offered[0]?.services.diff(before).removed ?? [];
    const endpoints = names.flatMap((one) =>
      endpointsInService(parseRecord(before.get(one)!).service).endpoints
    );
    return new Set(endpoints.map(({ address }) => address));
  }

  #delayRoute(name: string, { version, from, to, isLed }: Switch): void {
    if (version.service.resolution === "STATIC" || isLed || this.#isClosed) return;
    const running = this.#routeDelays.get(name);
    if (running?.replacement === to.weight) return;
    const wasServed = this.#options.served()?.services.get(name) !== undefined;
    const weight = running?.weight ?? from?.weight ?? (wasServed ? STORED_WEIGHT : undefined);
    if (weight === undefined) return;
    running?.timer.abort();
    const timer = new AbortController();
    this.#routeDelays.set(name, { weight, replacement: to.weight, timer });
    this.#after(RESOLVE_TIME, timer, () => {
      this.#routeDelays.delete(name);
      this.#options.refresh([], this.#options.clock.now());
    });
  }

  #startWait(): void {
    if (this.#wait !== undefined || this.#isClosed) return;
    const wait = { timer: new AbortController(), isOverdue: false };
    this.#wait = wait;
    this.#after(FIRST_CHECKS, wait.timer, () => {
      wait.isOverdue = true;
      this.checked(this.#services.keys());
    });
  }

  #endWait(): void {
    this.#wait?.timer.abort();
    this.#wait = undefined;
  }

  #after(ms: number, { signal }: AbortController, run: () => void): void {
    void this.#options.clock.sleep(ms, signal).then(() => {
      if (!signal.aborted) run();
    });
  }
}
