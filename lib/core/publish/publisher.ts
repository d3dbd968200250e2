/**
 * Combines the local configuration with the resources of other sources, then saves and publishes
 * the result. The guard checks the local configuration, and never holds settings. Changes that arrive
 * during a save are merged into the next publication.
 */
import { errorMessage } from "../../base/util/error_message.ts";
import type { Cause } from "../../base/model/cause.ts";
import { runToCompletion } from "../../base/util/run_to_completion.ts";
import type { Publication, SnapshotCache } from "../snapshot/cache.ts";
import {
  collectionsId,
  differInOrigins,
  localCollections,
  makeSnapshot,
  type Snapshot,
} from "../snapshot/snapshot.ts";
import type { SnapshotStore, StoredSnapshot } from "../store/store.ts";
import type { Clock } from "../../base/util/clock.ts";
import { isRoutineSnapshot } from "../safety/routine_change.ts";
import { DeferredSaves } from "./deferred_saves.ts";
import { LocalConfigState, mergePending, type PendingChange } from "./local_config_state.ts";
import { PortOrders } from "./ports/port_orders.ts";
import { LOCAL_PART, localOnlyMerger, type Merger } from "./source_states.ts";
import type {
  Hold,
  Load,
  OfferOptions,
  PublisherEvent,
  PublisherStatus,
  TakeOptions,
} from "./types.ts";
import { describePublishing, SAVE_TIMEOUT } from "./publisher_status.ts";
import { type SaveOutcome, Saver } from "../store/saver.ts";
import type { Alert } from "../../base/model/alerts.ts";
import { prioritizeChange } from "../../base/util/change_priority.ts";
import type { Collections } from "../snapshot/collection.ts";

export { SAVE_TIMEOUT as SAVE_BUDGET } from "./publisher_status.ts";
export type { HeldCandidate, Load, PublisherEvent, PublisherStatus, TakeOptions } from "./types.ts";

export interface PublisherOptions {
  readonly cache: SnapshotCache;
  readonly store: SnapshotStore;
  readonly clock: Clock;
  /**
   * Creates the merger for local and remote resources. `stored` is the restored snapshot, if any.
   * The default supports local resources only.
   */
  readonly createMerger?: (stored: Snapshot | undefined) => Merger;
  /** Whether sources are still arriving after a start without a store. Their order is chance. */
  readonly isWarmingUp?: () => boolean;
  /** Called before the merged resources are read for a publication. It may offer and pause. */
  readonly settle?: () => void;
  /** Saves what a restart needs beside this snapshot, which is saved after it. Must not reject. */
  readonly beforeSave?: (snapshot: Snapshot) => Promise<void>;
  /** Called for each event. Must not throw. */
  readonly onEvent?: (event: PublisherEvent) => void;
}

/** Turns loads into publications. Nothing else may publish to its cache. */
export class Publisher implements AsyncDisposable {
  readonly #cache: SnapshotCache;
  readonly #store: SnapshotStore;
  readonly #clock: Clock;
  readonly #onEvent: (event: PublisherEvent) => void;
  readonly #saver: Saver;
  readonly #deferred: DeferredSaves;
  /** The ID of the resources that each source has in the merger. */
  readonly #offered = new Map<string, string>();
  readonly #createMerger: (stored: Snapshot | undefined) => Merger;
  #merger: Merger | undefined;
  readonly #local: LocalConfigState;
  readonly #portOrders = new PortOrders();
  readonly #isWarmingUp: () => boolean;
  readonly #settle: (() => void) | undefined;
  /** The changes since the last publication. */
  #pending: PendingChange | undefined;
  #newest: Snapshot | undefined;
  readonly #createdAt: number;
  #publishedAt = 0;
  #restoreFailed: Alert | undefined;
  #pauses = 0;
  readonly #flushWaiters: (() => void)[] = [];
  #running = false;
  #loop = Promise.resolve();
  #closed = false;

  constructor(options: PublisherOptions) {
    const { cache, store, clock, createMerger = localOnlyMerger, onEvent = () => {} } = options;
    this.#isWarmingUp = options.isWarmingUp ?? (() => false);
    this.#settle = options.settle;
    this.#cache = cache;
    this.#store = store;
    this.#clock = clock;
    this.#createdAt = clock.now();
    this.#onEvent = onEvent;
    this.#createMerger = createMerger;
    this.#local = new LocalConfigState(() => clock.now(), {
      held: (id, verdict) => onEvent({ kind: "held", id, verdict }),
      released: (id, why) => onEvent({ kind: "released", id, why }),
    });
    this.#saver = new Saver(store, clock, {
      before: options.beforeSave,
      saved: (id, { ms, ...report }) => {
        if (store.durable) onEvent({ kind: "saved", id, report, ms });
      },
      saveFailed: (id, error, failing) => onEvent({ kind: "saveFailed", id, error, failing }),
    });
    this.#deferred = new DeferredSaves(clock, (snapshot) => void this.#saver.enqueue(snapshot));
  }

  /**
   * Publishes and returns the newest stored snapshot. Call this before the first load. If the store
   * cannot be read, emits an event, raises an alert and returns undefined, because the
   * configuration can still be served. Set `held` if the previous process was holding a
   * configuration change; any loss in the first load is then held again.
   */
  async restore(
    { held = false }: { readonly held?: boolean } = {},
  ): Promise<StoredSnapshot | undefined> {
    try {
      const stored = await this.#store.load();
      if (stored === undefined) return undefined;
      const { snapshot, savedAt } = stored;
      this.#saver.markSaved(snapshot.id, savedAt);
      this.#onEvent({ kind: "restored", stored });
      this.#merger = this.#createMerger(snapshot);
      const local = makeSnapshot({ ...snapshot, collections: localCollections(snapshot) });
      this.#local.adopt(local);
      if (held) this.#local.holdAnyLoss();
      this.#merger.set(LOCAL_PART, local.collections);
      const causes: readonly Cause[] = [{ kind: "start" }];
      this.#publish({ snapshot, changedAt: this.#clock.now(), causes }, "saved");
      return stored;
    } catch (error) {
      const message = errorMessage(error);
      this.#restoreFailed = { kind: "restoreFailed", since: this.#clock.now(), message };
      this.#onEvent({ kind: "restoreFailed", error });
      return undefined;
    }
  }

  /**
   * Applies a load, which is then published or held asynchronously. Throws RangeError or TypeError
   * if the changes are inconsistent. The state is then unchanged, and the caller should request a
   * full load.
   */
  take(load: Load, options: TakeOptions): void {
    runToCompletion(this.takeInSlices(load, options));
  }

  /**
   * Runs {@link take} in slices. Any call except another load may run between slices. Nothing
   * changes before the last slice.
   */
  *takeInSlices(load: Load, options: TakeOptions): Generator<void, void> {
    if (!load.usable || load.settings === undefined || this.#closed) return;
    yield* this.#local.takeInSlices(load, options);
    this.#start();
  }

  /** The published snapshot with the current origins, which can change without a publication. */
  get newest(): Snapshot | undefined {
    return this.#newest;
  }

  /** The value of `push.guard` in the newest settings. Before there are any, nothing is held. */
  get guardLimit(): number {
    return this.#local.settings?.push.guard ?? 1;
  }

  /**
   * Replaces all resources of a source, or removes the source if `collections` is undefined. They
   * must have passed the source's guard. They are published asynchronously with any other changes,
   * once settings are available.
   */
  offer(part: string, collections: Collections | undefined, options: OfferOptions): void {
    const { changedAt, causes = [{ kind: "source", name: part }] } = options;
    const id = collections && collectionsId(part, collections);
    if (this.#closed || id === this.#offered.get(part)) return;
    if (id === undefined) this.#offered.delete(part);
    else this.#offered.set(part, id);
    this.#merged.set(part, collections);
    this.#pending = mergePending(this.#pending, { causes, changedAt });
    this.#start();
  }

  /** Returns the change of the local configuration that the guard holds, if any. */
  holds(): Hold[] {
    if (this.#local.held === undefined) return [];
    const { id, verdict, since, message } = this.#local.held;
    return [{ id, verdict, since, message, confirm: () => this.#confirm(id) }];
  }

  #confirm(id: string): void {
    if (this.#local.confirm(id)) this.#start();
  }

  /** Schedules a publication after the merge settings have changed. */
  mergeSettingsChanged(): void {
    const changedAt = this.#clock.now();
    this.#pending = mergePending(this.#pending, { changedAt, causes: [{ kind: "settings" }] });
    this.#start();
  }

  /** Suspends publishing until the result is disposed, to publish several offers together. */
  pause(): Disposable {
    this.#pauses++;
    let disposed = false;
    return {
      [Symbol.dispose]: () => {
        if (disposed) return;
        disposed = true;
        this.#pauses--;
        this.#start();
      },
    };
  }

  /** Resolves once every change so far is published, held or superseded. */
  async idle(): Promise<void> {
    while (this.#running) await this.#loop;
  }

  /** Resolves once everything accepted so far is published. Unlike {@link idle}, it waits out pauses. */
  flushed(): Promise<void> {
    if (this.#closed) return Promise.resolve();
    const flushed = new Promise<void>((resolve) => this.#flushWaiters.push(resolve));
    this.#start();
    return flushed;
  }

  status(): PublisherStatus {
    return describePublishing({
      current: this.#cache.current,
      publishedAt: this.#publishedAt,
      save: this.#saver.status,
      deferred: this.#deferred.id,
      store: this.#store,
      created: this.#createdAt,
      restoreFailed: this.#restoreFailed,
      now: this.#clock.now(),
    });
  }

  #start(): void {
    prioritizeChange();
    if (this.#closed || this.#running || this.#pauses > 0) return;
    this.#running = true;
    this.#loop = this.#run();
  }

  async #run(): Promise<void> {
    try {
      for (let next = this.#next(); next !== undefined; next = this.#next()) {
        const waiters = this.#flushWaiters.length;
        const save = this.#deferred.defer(next)
          ? await Promise.resolve("deferred" as const) // subscribers must not run within `offer`
          : await this.#saver.save(next.snapshot, SAVE_TIMEOUT);
        if (this.#closed) return;
        this.#publish(next, save);
        for (const resolve of this.#flushWaiters.splice(0, waiters)) resolve();
      }
      if (this.#pauses > 0) return;
      for (const resolve of this.#flushWaiters.splice(0)) resolve();
    } finally {
      this.#running = false;
    }
  }

  /** Returns the next publication, if any, holding the changes that the guard blocks. */
  #next(): Publication | undefined {
    // Loop, because an event handler may synchronously confirm a held change or apply another load.
    while (this.#pauses === 0) {
      const step = this.#local.step();
      if (step === undefined) return this.#compose();
      const { due, adopted, confirmed } = step;
      this.#merged.set(LOCAL_PART, adopted.collections);
      this.#pending = mergePending(this.#pending, due);
      // Publish a confirmed snapshot exactly as it was held, before any later load.
      if (confirmed) return this.#compose();
    }
    return undefined;
  }

  /** Builds a publication from the current state. Returns undefined if nothing has changed. */
  #compose(): Publication | undefined {
    if (this.#pending !== undefined) this.#settle?.();
    if (this.#pauses > 0) return undefined;
    const due = this.#pending;
    this.#pending = undefined;
    const { inEffect, settings } = this.#local;
    if (due === undefined || inEffect === undefined || settings === undefined) return undefined;
    const { services, manifests } = inEffect;
    const { collections, origins } = this.#merged;
    const optional = { ...(manifests && { manifests }), ...(origins && { origins }) };
    const parts = { collections, services, settings, ...optional };
    const portOrder = this.#portOrders.next(this.#isWarmingUp() ? undefined : this.#newest, parts);
    const snapshot = makeSnapshot({ ...parts, ...(portOrder && { portOrder }) });
    const before = this.#cache.current?.snapshot;
    if (snapshot.id === before?.id) {
      this.#saveNewOwners(snapshot);
      return undefined;
    }
    return { snapshot, ...due, ...(isRoutineSnapshot(before, snapshot) && { routine: true }) };
  }

  /** An object that passes to a source with an equal one changes no id, but a restart must know. */
  #saveNewOwners(snapshot: Snapshot): void {
    if (!differInOrigins(snapshot, this.#newest!)) return;
    this.#newest = snapshot;
    this.#deferred.cancel();
    void this.#saver.enqueue(snapshot);
  }

  get #merged(): Merger {
    return this.#merger ??= this.#createMerger(undefined);
  }

  #publish(publication: Publication, outcome: SaveOutcome | "deferred"): void {
    const save = this.#store.durable ? outcome : "memory";
    const before = this.#cache.current?.snapshot;
    this.#newest = publication.snapshot;
    this.#publishedAt = this.#clock.now();
    this.#cache.publish(publication);
    this.#onEvent({ kind: "published", publication, save, ...(before && { before }) });
  }

  /** Stops publishing. Makes one last attempt, for up to 2 s, to save an unsaved snapshot. */
  async [Symbol.asyncDispose](): Promise<void> {
    this.#closed = true;
    this.#deferred.flush();
    await this.#saver[Symbol.asyncDispose]();
    await this.idle();
    for (const resolve of this.#flushWaiters.splice(0)) resolve();
  }
}
