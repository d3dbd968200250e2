/**
 * Decides when a service or endpoint that a registry no longer reports is removed. A registry that
 * has restarted may be empty until its instances register again, so what is missing after a
 * reconnect is kept for a grace period.
 *
 * This is a state machine without I/O or clock. Its time, in milliseconds, must advance only while
 * the registry is connected, so that nothing expires during an outage. Its generators yield after
 * each service, and must finish before any other method is called.
 */
import type { Finding } from "../../../base/model/finding.ts";
import { byClaim, type Catalogue, type Slot } from "./catalogue.ts";
import type { RegistryService } from "./feed.ts";
import { describeUnreadable, emptyFinding, missingFinding } from "./findings.ts";
import { checkInstances, type Instance, placeOf, toInstances } from "./instances.ts";
import { type HeldLoss, Losses, type RemovalReason, type RemovalReasons } from "./losses.ts";
import type { RegistryKeys, ServiceKeys } from "./keys.ts";
import { keysFor } from "./options.ts";

/** The time for the other instances of a service to register again after its first has. */
export const RETURN_TIME = 10_000;

/**
 * The least time that an unlisted service stays without endpoints. A pinned wave keeps a removed
 * service as it last was, which must not be with dead endpoints.
 */
export const LEAVE_TIME = 1000;

export interface RetentionOptions extends ServiceKeys, Pick<RegistryKeys, "overrides"> {
  readonly grace: number;
  /** The value of `push.guard`. */
  readonly guardLimit: number;
  readonly emptyHint: string;
  selects(names: RegistryService["names"]): boolean;
}

interface Timed {
  readonly until: number;
}

interface Awaited extends Timed {
  reason: RemovalReason;
}

interface Returning extends Timed {
  latest: RegistryService;
  /** The last good instances that the registry has not reported again. */
  unseen: readonly Instance[];
}

export class Retention {
  readonly #catalogue: Catalogue;
  readonly #options: RetentionOptions;
  readonly #losses: Losses;
  // A slot is in at most one of these maps, or held. Each is in the order of its deadlines.
  /** Services that have been missing or empty since a sync. */
  readonly #awaited = new Map<Slot, Awaited>();
  readonly #returning = new Map<Slot, Returning>();
  readonly #leaving = new Map<Slot, Timed>();
  /** Unlisted services that may only be restarting. Their entries keep the virtual IP and ports. */
  readonly #restarting = new Map<Slot, Timed>();
  readonly #timers = [this.#awaited, this.#returning, this.#leaving, this.#restarting];
  /** Services that have had their grace period, or whose removal was confirmed. */
  readonly #expired = new WeakSet<Slot>();
  /** The losses of the current step, and the number of services before it. */
  readonly #lost = new Map<Slot, RemovalReason>();
  #services = 0;
  /** Services whose instances the registry has reported gone, and that only a hold has kept. */
  readonly #keptByHold = new WeakSet<Slot>();
  #now = 0;
  /** Whether any known service, and any service at all, has had instances since the last sync. */
  #hasAnyReturned = false;
  #isEmpty = false;

  constructor(catalogue: Catalogue, options: RetentionOptions) {
    this.#catalogue = catalogue;
    this.#options = options;
    this.#losses = new Losses(catalogue, options.guardLimit);
  }

  /** Starts from the stored entries, and drops those that the config no longer selects. */
  *load(): Generator<void, void> {
    const deselected = yield* this.#catalogue.load(this.#options.selects);
    this.#step(0, () => deselected.forEach((slot) => this.#lose(slot, "deselected")));
  }

  get held(): HeldLoss | undefined {
    return this.#losses.held;
  }

  /** The time at which {@link tick} is due, or Infinity. */
  get deadline(): number {
    const firsts = this.#timers.map((map) => map.values().next().value?.until ?? Infinity);
    return Math.min(this.#losses.deadline, ...firsts);
  }

  /** Changes whenever {@link findings} or {@link held} may have. */
  get problemsVersion(): string {
    const { findings } = this.#catalogue;
    const { held } = this.#losses;
    const [first] = this.#awaited.keys();
    const missing = first && this.#isUnreadable(first) ? this.#awaited.size : first?.id;
    return JSON.stringify([findings.version, this.#isEmpty, missing, held]);
  }

  findings(): Finding[] {
    // An unreadable service has a finding of its own, and outlasts the grace period.
    const missing = this.#awaited.keys().find((slot) => !this.#isUnreadable(slot));
    const isEmpty = this.#isEmpty && this.#catalogue.findings.unreadable.size === 0;
    return [
      ...(isEmpty ? [emptyFinding(this.#options.emptyHint)] : []),
      ...(missing ? [missingFinding(missing.id, this.#options.grace)] : []),
      ...this.#catalogue.findings.list(),
    ];
  }

  /** See `RegistryFeed.sync`. */
  *sync(services: readonly RegistryService[], now: number): Generator<void, void> {
    this.#begin(now);
    const { present, empty } = this.#sort(services);
    const emptyIds = new Set(empty.map(({ id }) => id));
    const presentIds = new Set(present.map(({ id }) => id));
    this.#catalogue.withdrawAll();
    this.#hasAnyReturned = false;
    this.#isEmpty = present.length === 0;
    for (const slot of [...this.#catalogue.slots()]) {
      const { id } = slot;
      const reason = emptyIds.has(id) && this.#catalogue.slotOf(id) === slot
        ? "emptied"
        : "unlisted";
      if (presentIds.has(id) || this.#losses.amend(slot, reason)) continue;
      if (reason === "unlisted" && this.#restarting.has(slot)) continue;
      const isFilteredOut = slot.hasOldFilter && !this.#isEmpty && !this.#isUnreadable(slot);
      if (isFilteredOut) this.#lose(slot, reason === "emptied" ? reason : "deselected");
      else this.#await(slot, reason);
    }
    for (const service of present) yield this.#serve(service, true);
    this.#end();
  }

  /** See `RegistryFeed.update`. */
  update(changed: readonly RegistryService[], removed: readonly string[], now: number): void {
    this.#step(now, () => {
      for (const id of removed) {
        this.#catalogue.findings.unreadable.set(id);
        this.#miss(id, "unlisted");
      }
      const { present, empty } = this.#sort(changed);
      for (const { id } of empty) this.#miss(id, "emptied");
      for (const service of present) this.#serve(service, false);
    });
  }

  /** See `RegistryFeed.unreadable`. */
  unreadable({ id, names }: Omit<RegistryService, "instances">, reason: string): void {
    if (!this.#options.selects(names)) return;
    this.#catalogue.findings.unreadable.set(id, describeUnreadable(reason));
  }

  /** Forgets the read errors of a connection that has ended. */
  disconnected(): void {
    this.#catalogue.findings.unreadable.clear();
  }

  tick(now: number): void {
    this.#step(now, () => {
      for (const [slot] of takeDue(this.#leaving, now)) this.#catalogue.remove(slot);
      for (const [slot] of takeDue(this.#restarting, now)) this.#catalogue.remove(slot);
      for (const [, { latest }] of takeDue(this.#returning, now)) this.#catalogue.write(latest);
      const expired = takeDue(this.#awaited, now);
      const isStrict = !this.#hasAnyReturned && expired.some(([slot]) => slot.endpoints > 0);
      for (const [slot, { reason }] of expired) {
        this.#expired.add(slot);
        if (this.#isUnreadable(slot)) this.#await(slot, reason);
        else if (isStrict) this.#lost.set(slot, reason);
        else this.#lose(slot, reason);
      }
      this.#settle(isStrict);
    });
  }

  /** Applies the held losses. Without a connection no time passes, so removals cannot wait. */
  confirm(now: number, isConnected: boolean): void {
    this.#step(now, () => {
      const reasons = this.#losses.release();
      for (const slot of reasons.keys()) this.#expired.add(slot);
      this.#applyAll(reasons, !isConnected);
    });
  }

  setGuardLimit(limit: number, now: number, isConnected: boolean): void {
    this.#step(now, () => {
      this.#losses.limit = limit;
      this.#applyAll(this.#losses.review(this.#hasAnyReturned) ?? new Map(), !isConnected);
    });
  }

  #step(now: number, change: () => void): void {
    this.#begin(now);
    change();
    this.#end();
  }

  #begin(now: number): void {
    this.#now = now;
    this.#services = this.#catalogue.size - this.#restarting.size;
  }

  #end(): void {
    this.#settle(false);
    // Once enough services have returned, the others get the grace period to follow.
    for (const [slot, reason] of this.#losses.review(this.#hasAnyReturned) ?? []) {
      if (reason === "deselected") this.#apply(slot, reason);
      else this.#await(slot, reason);
    }
  }

  #settle(isStrict: boolean): void {
    const held = this.#losses.check(this.#lost, this.#services, this.#now, isStrict);
    if (held.length === 0) this.#applyAll(this.#lost, false);
    for (const slot of held) {
      this.#clear(slot);
      this.#keptByHold.add(slot);
    }
    this.#lost.clear();
  }

  /** Returns the selected services, in an order that does not depend on the registry's. */
  #sort(services: readonly RegistryService[]): Record<"present" | "empty", RegistryService[]> {
    const latest = new Map(services.map((service) => [service.id, service]));
    const selected = [...latest.values()].filter(({ names }) => this.#options.selects(names));
    for (const { id } of selected) this.#catalogue.findings.unreadable.set(id);
    const { present = [], empty = [] } = Object.groupBy(
      selected,
      ({ instances }) => instances.length > 0 ? "present" : "empty",
    );
    return { present: present.sort(byClaim), empty };
  }

  #serve(service: RegistryService, isSync: boolean): void {
    this.#isEmpty = false;
    const slot = this.#catalogue.slotOf(service.id);
    const unseen = slot === undefined ? [] : this.#resume(slot, service, isSync);
    this.#catalogue.write({ ...service, instances: [...service.instances, ...unseen] });
    const holder = this.#catalogue.awaitedBy(service.id);
    if (holder !== undefined && this.#restarting.delete(holder)) this.#leave(holder);
    const created = slot === undefined ? this.#catalogue.slotOf(service.id) : undefined;
    if (created !== undefined) this.#losses.cancel(created);
    for (const former of this.#catalogue.formerSlotsOf(service.id)) {
      this.#hasAnyReturned = true;
      if (!this.#losses.amend(former, "deselected")) this.#lose(former, "deselected");
    }
  }

  /** Ends the absence of a service, and returns its last good instances that stay for now. */
  #resume(slot: Slot, service: RegistryService, isSync: boolean): readonly Instance[] {
    const isBack = this.#losses.cancel(slot) || isSync || this.#awaited.has(slot);
    this.#lost.delete(slot);
    this.#leaving.delete(slot);
    this.#restarting.delete(slot);
    this.#expired.delete(slot);
    if (isBack) {
      this.#hasAnyReturned = true;
      this.#awaited.delete(slot);
      const isOutdated = this.#keptByHold.delete(slot) || slot.hasOldFilter;
      const unseen = isOutdated ? [] : this.#catalogue.entriesOf(slot).flatMap(toInstances);
      // A connection that keeps failing must not keep dead instances for ever.
      const until = this.#returning.get(slot)?.until ??
        this.#now + Math.min(RETURN_TIME, this.#options.grace);
      this.#returning.set(slot, { until, latest: service, unseen });
    }
    const returning = this.#returning.get(slot);
    if (returning === undefined) return [];
    const { port } = keysFor(this.#options, service.names);
    const seen = new Set(checkInstances(service.instances, { port }).valid.map(placeOf));
    returning.latest = service;
    returning.unseen = returning.unseen.filter((one) => !seen.has(placeOf(one)));
    if (returning.unseen.length === 0) this.#returning.delete(slot);
    return returning.unseen;
  }

  /** Handles a service that the registry reports without instances, or no longer lists. */
  #miss(id: string, reason: RemovalReason): void {
    this.#catalogue.withdraw(id);
    const slot = this.#catalogue.slotOf(id);
    if (slot === undefined || this.#losses.amend(slot, reason)) return;
    const awaited = this.#awaited.get(slot);
    const isGoing = this.#leaving.has(slot) || this.#restarting.has(slot);
    if (awaited !== undefined) awaited.reason = reason;
    else if (reason !== "unlisted" || !isGoing) this.#lose(slot, reason);
  }

  /** Keeps a service as it is. A reconnect does not extend a grace period that has begun. */
  #await(slot: Slot, reason: RemovalReason): void {
    const until = this.#awaited.get(slot)?.until ?? this.#now + this.#options.grace;
    this.#returning.delete(slot);
    this.#leaving.delete(slot);
    this.#restarting.delete(slot);
    if (slot.endpoints === 0 && reason === "emptied") this.#awaited.delete(slot);
    else this.#awaited.set(slot, { until, reason });
  }

  #lose(slot: Slot, reason: RemovalReason): void {
    this.#clear(slot);
    if (slot.endpoints > 0 || reason === "deselected") this.#lost.set(slot, reason);
    else this.#apply(slot, reason);
  }

  #applyAll(reasons: RemovalReasons, isImmediate: boolean): void {
    for (const [slot, reason] of reasons) this.#apply(slot, reason, isImmediate);
  }

  #apply(slot: Slot, reason: RemovalReason, isImmediate = false): void {
    if (reason === "emptied") return this.#catalogue.empty(slot);
    const isFinal = this.#expired.has(slot) || this.#catalogue.isAwaited(slot);
    if (reason === "deselected" || isImmediate || (isFinal && slot.endpoints === 0)) {
      return this.#catalogue.remove(slot);
    }
    this.#catalogue.empty(slot);
    if (isFinal) this.#leave(slot);
    else this.#restarting.set(slot, { until: this.#now + this.#options.grace });
  }

  #leave(slot: Slot): void {
    this.#leaving.set(slot, { until: this.#now + LEAVE_TIME });
  }

  #clear(slot: Slot): void {
    for (const map of this.#timers) map.delete(slot);
  }

  #isUnreadable({ id }: Slot): boolean {
    return this.#catalogue.findings.unreadable.has(id);
  }
}

/** Removes and returns the entries whose time has come. */
function takeDue<Value extends Timed>(map: Map<Slot, Value>, now: number): [Slot, Value][] {
  const due: [Slot, Value][] = [];
  for (const entry of map) {
    if (entry[1].until > now) break;
    due.push(entry);
    map.delete(entry[0]);
  }
  return due;
}
