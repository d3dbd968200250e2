/**
 * The parts of Pinnace that use the disk (the snapshot store, the source store, the store watch and
 * their writers), running on a simulated disk with a fake clock.
 *
 * @module
 */
import {
  type OpenedSourceStore,
  openSourceStore,
} from "../../lib/sources/ingest/store/open_source_store.ts";
import type { SourceSet, StoredSource } from "../../lib/sources/ingest/received.ts";
import { SetSaver } from "../../lib/sources/ingest/store/set_saver.ts";
import { Publisher } from "../../lib/core/publish/publisher.ts";
import { SnapshotCache } from "../../lib/core/snapshot/cache.ts";
import { type OpenedStore, openStore } from "../../lib/core/store/open_store.ts";
import type { Snapshot } from "../../lib/core/snapshot/snapshot.ts";
import type { StoreTrouble } from "../../lib/core/store/store.ts";
import type { lockStore } from "../../lib/core/store/store_lock.ts";
import { CHECK_INTERVAL, StoreWatch } from "../../lib/core/store/store_watch.ts";
import { TimeoutFileSystem } from "../../lib/core/store/timeout_file_system.ts";
import { stored } from "../sources/ingest/sets.ts";
import { FakeClock, settle } from "../base/util/fake_clock.ts";
import { loadOf } from "../core/publish/loads.ts";
import type { SimulatedDisk } from "../core/store/simulated_disk.ts";
import { snapshotOf } from "../core/snapshot/snapshots.ts";

/** The store directory. */
export const STORE_DIR = "/var/store";

/** The number of snapshots kept, so low that every save prunes one. */
const KEEP = 2;

/** Milliseconds within which a change must be served, regardless of disk faults. */
const SERVED_WITHIN = 300;

/** Save progress as revision numbers; -1 means none. */
export interface Progress {
  /** The newest revision that must survive a restart. */
  saved: number;
  /** The newest revision that may survive a restart. */
  begun: number;
}

/** Save progress of the snapshot store and the source store. */
export interface StoreProgress {
  readonly snapshots: Progress;
  readonly sets: Progress;
}

/** Returns the snapshot of a revision. */
export const snapshotAt: (revision: number) => Snapshot = memoize((revision) =>
  snapshotOf({ "a/b": String(revision), "a/same": "same" })
);

/** Returns the source's resources at a revision. Every fifth is too large to be appended. */
export const sourceAt: (revision: number) => StoredSource = memoize((revision) => {
  const text = String(revision).padEnd(revision % 5 === 4 ? 100_000 : 1, "x");
  return stored("edge", { "a/b": text, [`a/${revision % 3}`]: "y" });
});

function memoize<T>(make: (revision: number) => T): (revision: number) => T {
  const made = new Map<number, T>();
  return (revision) => {
    const known = made.get(revision) ?? make(revision);
    made.set(revision, known);
    return known;
  };
}

const fakeLock: typeof lockStore = () =>
  Promise.resolve({
    abandonedBy: undefined,
    unenforced: undefined,
    isInPlace: () => Promise.resolve(true),
    [Symbol.asyncDispose]: () => Promise.resolve(),
  });

/**
 * A simulated process that serves, saves and watches its store. It is dropped as if killed, not
 * disposed.
 */
export class SimulatedProcess {
  readonly clock = new FakeClock();
  readonly cache = new SnapshotCache();
  readonly progress: StoreProgress;
  /** The last problem that the store watch reported. */
  trouble: StoreTrouble | undefined;
  /** The revision served from the store, if any. */
  restored: number | undefined;
  readonly #disk: SimulatedDisk;
  readonly #end = new AbortController();
  readonly #publisher: Promise<Publisher>;
  #opened!: OpenedStore;
  #sources!: OpenedSourceStore;
  #saver: SetSaver | undefined;
  #watch: StoreWatch | undefined;
  readonly #numbers = new Map<SourceSet, number>();
  #isOpen = false;

  /** `progress` describes the current disk content, and is updated in place. */
  constructor(disk: SimulatedDisk, progress: StoreProgress) {
    this.#disk = disk;
    this.progress = progress;
    this.#publisher = this.#open();
  }

  /** Whether the store survives a restart. */
  get durable(): boolean {
    return this.#opened.store.durable && this.#sources.durable;
  }

  /** Opens the store and serves its content, with the same disk timeouts as the real program. */
  async start(): Promise<void> {
    for (let waited = 0; !this.#isOpen && waited < 20; waited++) await this.clock.advance(10_000);
    if (!this.#isOpen) throw new Error("startup is blocked on the disk");
  }

  async #open(): Promise<Publisher> {
    const files = new TimeoutFileSystem(this.#disk, this.#sleeper());
    const owner = { pid: 1, host: "edge-1", started: "" };
    const now = () => this.clock.now();
    this.#opened = await openStore(STORE_DIR, { files, lock: fakeLock, owner, now, keep: KEEP });
    const { store, ownership: hold } = this.#opened;
    const mayWrite = () => hold.verify();
    this.#sources = await openSourceStore(STORE_DIR, { files, durable: store.durable, mayWrite });
    const publisher = new Publisher({
      cache: this.cache,
      store,
      clock: this.clock,
      onEvent: (event) => {
        if (event.kind !== "saved" || !store.durable) return;
        const { snapshots } = this.progress;
        snapshots.saved = Math.max(snapshots.saved, this.#revisionOf(event.id));
      },
    });
    const restored = await publisher.restore();
    this.restored = restored && this.#revisionOf(restored.snapshot.id);
    await this.#sources.load();
    this.#watch = new StoreWatch({
      place: STORE_DIR,
      ownership: hold,
      parts: [store, this.#sources],
      now,
      ...this.#sleeper(),
      onTrouble: (trouble) => this.trouble = store.trouble = trouble,
      onRestored: () => {},
    });
    this.#isOpen = true;
    return publisher;
  }

  /** Publishes a revision and saves the source's resources. Throws unless it is served in time. */
  async change(revision: number): Promise<void> {
    const publisher = await this.#publisher;
    this.progress.snapshots.begun = this.progress.sets.begun = revision;
    publisher.take(loadOf({ "a/b": String(revision), "a/same": "same" }), {
      changedAt: this.clock.now(),
      full: true,
    });
    this.#saveSet(revision);
    await this.clock.advance(SERVED_WITHIN);
    const served = this.cache.current?.snapshot.id;
    if (served !== snapshotAt(revision).id) {
      throw new Error(`revision ${revision} is not served after ${SERVED_WITHIN} ms`);
    }
    await this.#readBack(publisher);
    await this.clock.advance(CHECK_INTERVAL);
  }

  /** Advances the clock so that pending saves complete. */
  async rest(ms: number): Promise<void> {
    await this.clock.advance(ms);
  }

  /** Stops all activity, as a kill would. */
  async drop(): Promise<void> {
    this.#disk.fault = () => {
      throw new Error("the process has crashed");
    };
    const watched = this.#watch?.[Symbol.asyncDispose]();
    this.#end.abort();
    await watched;
    await settle();
  }

  /** Reads from the store as an operator's command would. The read may fail but must not block. */
  async #readBack(publisher: Publisher): Promise<void> {
    const { store } = this.#opened;
    const [newest] = await store.list();
    if (newest !== undefined) void store.read(newest.id).catch(() => {});
    await settle();
    publisher.status();
  }

  #saveSet(revision: number): void {
    const source = sourceAt(revision);
    this.#numbers.set(source.set, revision);
    this.#saver ??= new SetSaver({
      saved: { set: { ...source.set } },
      clock: this.clock,
      signal: this.#end.signal,
      save: async ({ set }) => {
        await this.#sources.save({ ...source, set });
        if (this.#sources.durable) this.progress.sets.saved = this.#numbers.get(set)!;
      },
      failed: () => {},
    });
    void this.#saver.save({ set: source.set });
  }

  #revisionOf(id: string): number {
    for (let revision = 0; revision <= this.progress.snapshots.begun; revision++) {
      if (snapshotAt(revision).id === id) return revision;
    }
    throw new Error(`${id} was never published`);
  }

  #sleeper() {
    const sleep = (ms: number, signal: AbortSignal) =>
      this.clock.sleep(ms, AbortSignal.any([signal, this.#end.signal]));
    return { sleep };
  }
}
