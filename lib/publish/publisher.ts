/**
 * Combines the local configuration with the resources of other sources, then saves and publishes
 * the result. The guard checks each source separately and never holds settings. Changes that arrive
 * during a save are merged into the next publication.
 *
 * @module
 */
import { errorMessage } from "../base/error_message.ts";
import type { Cause } from "../model/cause.ts";
import { runThrough } from "../base/run_through.ts";
import type { Publication, SnapshotCache } from "../snapshot/cache.ts";
import { makeSnapshot, ownCollections, type Snapshot } from "../snapshot/snapshot.ts";
import type { SnapshotStore, StoredSnapshot } from "../store/store.ts";
import type { Clock } from "../base/clock.ts";
import { type Due, LocalConfigState, mergeDue } from "./local_config_state.ts";
import {
  type Collections,
  type Merger,
  type Offered,
  OWN_PART,
  ownOnly,
  SourceStates,
} from "./source_states.ts";
import type {
  Alert,
  Confirmation,
  Load,
  OfferOptions,
  PublisherEvent,
  PublisherStatus,
  TakeOptions,
} from "./publishing.ts";
import { describePublishing, SAVE_BUDGET } from "./publisher_status.ts";
import { type SaveOutcome, Saver } from "../store/saver.ts";

export { SAVE_BUDGET } from "./publisher_status.ts";
export type {
  Alert,
  Confirmation,
  HeldCandidate,
  Load,
  PublisherEvent,
  PublisherStatus,
  TakeOptions,
} from "./publishing.ts";

export interface PublisherOptions {
  readonly cache: SnapshotCache;
  readonly store: SnapshotStore;
  readonly clock: Clock;
  /**
   * Creates the merger for local and remote resources. `stored` is the restored snapshot, if any.
   * The default supports local resources only.
   */
  readonly unite?: (stored: Snapshot | undefined) => Merger;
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
  readonly #parts: SourceStates;
  readonly #unite: (stored: Snapshot | undefined) => Merger;
  #uniter: Merger | undefined;
  readonly #own: LocalConfigState;
  /** The changes since the last publication. */
  #due: Due | undefined;
  readonly #created: number;
  #publishedAt = 0;
  #restoreFailed: Alert | undefined;
  #pauses = 0;
  readonly #flushWaiters: (() => void)[] = [];
  #pumping = false;
  #pump = Promise.resolve();
  #closed = false;

  constructor({ cache, store, clock, unite = ownOnly, onEvent = () => {} }: PublisherOptions) {
    this.#cache = cache;
    this.#store = store;
    this.#clock = clock;
    this.#created = clock.now();
    this.#onEvent = onEvent;
    this.#unite = unite;
    this.#own = new LocalConfigState(() => clock.now(), {
      held: (id, verdict) => onEvent({ kind: "held", id, verdict }),
      released: (id, why) => onEvent({ kind: "released", id, why }),
    });
    this.#parts = new SourceStates({
      held: ({ id, part, verdict }) => onEvent({ kind: "held", id, part: part!, verdict }),
      released: ({ id, part }, why) => onEvent({ kind: "released", id, part: part!, why }),
    });
    this.#saver = new Saver(store, clock, {
      saved: (id, { ms, ...report }) => {
        if (store.durable) onEvent({ kind: "saved", id, report, ms });
      },
      saveFailed: (id, error, failing) => onEvent({ kind: "saveFailed", id, error, failing }),
    });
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
      this.#saver.note(snapshot.id, savedAt);
      this.#onEvent({ kind: "restored", stored });
      this.#uniter = this.#unite(snapshot);
      const own = makeSnapshot({ ...snapshot, collections: ownCollections(snapshot) });
      this.#own.adopt(own);
      if (held) this.#own.holdAnyLoss();
      this.#uniter.set(OWN_PART, own.collections);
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
    runThrough(this.taking(load, options));
  }

  /**
   * Runs {@link take} in slices. Any call except another load may run between slices. Nothing
   * changes before the last slice.
   */
  *taking(load: Load, options: TakeOptions): Generator<void, void> {
    if (!load.usable || load.settings === undefined || this.#closed) return;
    yield* this.#own.taking(load, options);
    this.#start();
  }

  /**
   * Replaces all resources of a source, or removes the source if `collections` is undefined. Unless
   * the guard holds the update, it is published asynchronously with any other changes. Nothing is
   * published until settings are available.
   */
  offer(
    part: string,
    collections: Collections | undefined,
    options: OfferOptions,
  ): Offered {
    const { changedAt, trusted = false, causes = [{ kind: "source", name: part }] } = options;
    if (this.#closed) return "same";
    const limit = trusted ? 1 : this.#own.settings?.push.guard ?? 1;
    const strict = options.held ?? false;
    const offered = this.#parts.offer(part, collections, { limit, strict, now: this.#clock.now() });
    if (offered === "accepted") {
      this.#change(part, collections, { causes, changedAt });
    }
    return offered;
  }

  /** Confirms the held change with this ID. */
  confirm(id: string): Confirmation {
    if (this.#own.confirm(id)) {
      this.#start();
      return { ok: true };
    }
    const part = this.#parts.confirm(id);
    if (part !== undefined) {
      const { name, collections } = part;
      const causes: readonly Cause[] = [{ kind: "source", name }, { kind: "confirmed", id }];
      // Measure latency from now, to exclude the wait for the operator.
      this.#change(name, collections, { causes, changedAt: this.#clock.now() });
      return { ok: true };
    }
    const { held } = this.#own;
    const waiting = [...(held === undefined ? [] : [held]), ...this.#parts.held];
    const message = waiting.length === 0
      ? "no snapshot is waiting for confirmation"
      : `snapshot ${id} is not held; waiting for confirmation: ` +
        waiting.map((one) => one.id).join(", ");
    return { ok: false, message };
  }

  /** Schedules a publication after the merge settings have changed. */
  reunited(): void {
    const changedAt = this.#clock.now();
    this.#due = mergeDue(this.#due, { changedAt, causes: [{ kind: "settings" }] });
    this.#start();
  }

  /**
   * Suspends publishing until the result is disposed, so that several offers are published
   * together.
   */
  pause(): Disposable {
    this.#pauses++;
    let over = false;
    return {
      [Symbol.dispose]: () => {
        if (over) return;
        over = true;
        this.#pauses--;
        this.#start();
      },
    };
  }

  /** Resolves once every change so far is published, held or superseded. */
  async idle(): Promise<void> {
    while (this.#pumping) await this.#pump;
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
      held: this.#own.held,
      heldParts: this.#parts.held,
      save: this.#saver.status,
      store: this.#store,
      created: this.#created,
      restoreFailed: this.#restoreFailed,
      now: this.#clock.now(),
    });
  }

  #start(): void {
    if (this.#closed || this.#pumping || this.#pauses > 0) return;
    this.#pumping = true;
    this.#pump = this.#run();
  }

  async #run(): Promise<void> {
    try {
      for (let next = this.#next(); next !== undefined; next = this.#next()) {
        const waiters = this.#flushWaiters.length;
        const save = await this.#saver.save(next.snapshot, SAVE_BUDGET);
        if (this.#closed) return;
        this.#publish(next, save);
        for (const resolve of this.#flushWaiters.splice(0, waiters)) resolve();
      }
      if (this.#pauses > 0) return;
      for (const resolve of this.#flushWaiters.splice(0)) resolve();
    } finally {
      this.#pumping = false;
    }
  }

  /** Returns the next publication, if any, holding the changes that the guard blocks. */
  #next(): Publication | undefined {
    // Loop, because an event handler may synchronously confirm a held change or apply another load.
    while (this.#pauses === 0) {
      const step = this.#own.step();
      if (step === undefined) return this.#compose();
      const { due, adopted, confirmed } = step;
      if (adopted !== undefined) this.#union.set(OWN_PART, adopted.collections);
      this.#due = mergeDue(this.#due, due);
      // Publish a confirmed snapshot exactly as it was held, before any later load.
      if (confirmed) return this.#compose();
    }
    return undefined;
  }

  /** Builds a publication from the current state. Returns undefined if nothing has changed. */
  #compose(): Publication | undefined {
    const due = this.#due;
    this.#due = undefined;
    const { inEffect, settings } = this.#own;
    if (due === undefined || inEffect === undefined || settings === undefined) return undefined;
    const { services, manifests } = inEffect;
    const { collections, origins } = this.#union;
    const parts = { collections, services, ...(manifests && { manifests }), settings };
    const snapshot = makeSnapshot(origins === undefined ? parts : { ...parts, origins });
    if (snapshot.id === this.#cache.current?.snapshot.id) return undefined;
    return { snapshot, ...due };
  }

  get #union(): Merger {
    return this.#uniter ??= this.#unite(undefined);
  }

  /** Applies an accepted update from a source. */
  #change(part: string, collections: Collections | undefined, due: Due): void {
    this.#union.set(part, collections);
    this.#due = mergeDue(this.#due, due);
    this.#start();
  }

  #publish(publication: Publication, outcome: SaveOutcome): void {
    const save = this.#store.durable ? outcome : "memory";
    const before = this.#cache.current?.snapshot;
    this.#publishedAt = this.#clock.now();
    this.#cache.publish(publication);
    this.#onEvent({ kind: "published", publication, save, ...(before && { before }) });
  }

  /** Stops publishing. Makes one last attempt, for up to 2 s, to save an unsaved snapshot. */
  async [Symbol.asyncDispose](): Promise<void> {
    this.#closed = true;
    await this.#saver[Symbol.asyncDispose]();
    await this.idle();
    for (const resolve of this.#flushWaiters.splice(0)) resolve();
  }
}
