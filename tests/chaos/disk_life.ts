/**
 * A life of the program as far as disks know it: both halves of its store, watched, and what saves into
 * them; on a simulated disk, by a clock that stands until it is moved.
 *
 * @module
 */
import {
  type OpenedSourceStore,
  openSourceStore,
} from "../../lib/ingest/store/open_source_store.ts";
import type { SourceSet, StoredSource } from "../../lib/ingest/received.ts";
import { SetSaver } from "../../lib/ingest/store/set_saver.ts";
import { Publisher } from "../../lib/publish/publisher.ts";
import { SnapshotCache } from "../../lib/snapshot/cache.ts";
import { type OpenedStore, openStore } from "../../lib/store/open_store.ts";
import type { Snapshot } from "../../lib/snapshot/snapshot.ts";
import type { StoreTrouble } from "../../lib/store/store.ts";
import type { lockStore } from "../../lib/store/store_lock.ts";
import { CHECK_INTERVAL, StoreWatch } from "../../lib/store/store_watch.ts";
import { TimeoutFileSystem } from "../../lib/store/timeout_file_system.ts";
import { stored } from "../ingest/sets.ts";
import { FakeClock, settle } from "../base/fake_clock.ts";
import { loadOf } from "../publish/loads.ts";
import type { SimulatedDisk } from "../store/simulated_disk.ts";
import { snapshotOf } from "../snapshot/snapshots.ts";

/** Where the store is. */
export const PLACE = "/var/store";

/** Snapshots kept, so few that each save has to remove one. */
const KEEP = 2;

/** A change is served within this, whatever the disk does. Milliseconds. */
const SERVED_WITHIN = 300;

/** How far something got, as numbers of revisions; -1: nowhere. */
export interface Progress {
  /** The newest that is promised to be found. */
  saved: number;
  /** The newest that may be found. */
  begun: number;
}

/** How far both halves of a store got. */
export interface StoreProgress {
  readonly snapshots: Progress;
  readonly sets: Progress;
}

/** What is served at this revision. */
export const snapshotAt: (revision: number) => Snapshot = remembered((revision) =>
  snapshotOf({ "a/b": String(revision), "a/same": "same" })
);

/** What the source gives at this revision. Every fifth is too large to be appended. */
export const sourceAt: (revision: number) => StoredSource = remembered((revision) => {
  const text = String(revision).padEnd(revision % 5 === 4 ? 100_000 : 1, "x");
  return stored("edge", { "a/b": text, [`a/${revision % 3}`]: "y" });
});

function remembered<T>(make: (revision: number) => T): (revision: number) => T {
  const made = new Map<number, T>();
  return (revision) => {
    const known = made.get(revision) ?? make(revision);
    made.set(revision, known);
    return known;
  };
}

const freeLock: typeof lockStore = () =>
  Promise.resolve({
    abandonedBy: undefined,
    unenforced: undefined,
    isInPlace: () => Promise.resolve(true),
    [Symbol.asyncDispose]: () => Promise.resolve(),
  });

/** A process that serves, saves and looks after its store. It is dropped, as by a kill, not disposed. */
export class DiskLife {
  readonly clock = new FakeClock();
  readonly cache = new SnapshotCache();
  readonly progress: StoreProgress;
  /** Why nothing can be saved, as the watch last said. */
  trouble: StoreTrouble | undefined;
  /** Revision that was served from the store; undefined: none. */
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

  /** `progress` is what the disk holds already, and is kept up to date. */
  constructor(disk: SimulatedDisk, progress: StoreProgress) {
    this.#disk = disk;
    this.progress = progress;
    this.#publisher = this.#open();
  }

  /** Whether the store is one that a restart finds. */
  get durable(): boolean {
    return this.#opened.store.durable && this.#sources.durable;
  }

  /** Opens the store, serves what it has; the disk is not waited for longer than the program waits. */
  async start(): Promise<void> {
    for (let waited = 0; !this.#isOpen && waited < 20; waited++) await this.clock.advance(10_000);
    if (!this.#isOpen) throw new Error("the start waits for the disk for ever");
  }

  async #open(): Promise<Publisher> {
    const files = new TimeoutFileSystem(this.#disk, this.#sleeper());
    const owner = { pid: 1, host: "edge-1", started: "" };
    const now = () => this.clock.now();
    this.#opened = await openStore(PLACE, { files, lock: freeLock, owner, now, keep: KEEP });
    const { store, ownership: hold } = this.#opened;
    const mayWrite = () => hold.verify();
    this.#sources = await openSourceStore(PLACE, { files, durable: store.durable, mayWrite });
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
      place: PLACE,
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

  /** What a change brings about: it is published, the source's set saved. Fails unless it is served in time. */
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
      throw new Error(`revision ${revision} is not served ${SERVED_WITHIN} ms after it came`);
    }
    await this.#readBack(publisher);
    await this.clock.advance(CHECK_INTERVAL);
  }

  /** Time passes: whatever can be saved is. */
  async rest(ms: number): Promise<void> {
    await this.clock.advance(ms);
  }

  /** Ends it as a kill does: nothing more is done. */
  async drop(): Promise<void> {
    this.#disk.fault = () => {
      throw new Error("the process is gone");
    };
    const watched = this.#watch?.[Symbol.asyncDispose]();
    this.#end.abort();
    await watched;
    await settle();
  }

  /** What people ask of a store that is in use: it may fail, in time. */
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
