/**
 * A store in memory until its folder can be used: a folder that could not be written, locked or read at
 * the start is tried again and again, and then has what came meanwhile.
 *
 * @module
 */
import type { Finding } from "../model/finding.ts";
import type { FileStore } from "./file_store.ts";
import type { MemoryStore } from "./memory_store.ts";
import type { Snapshot } from "../snapshot/snapshot.ts";
import type {
  SaveOptions,
  SaveReport,
  SnapshotStore,
  StoredSnapshot,
  StoreEntry,
  StoreTrouble,
} from "./store.ts";
import type { WatchedStore } from "./store_watch.ts";

/** What a {@link FallbackStore} is made of. */
export interface LateStoreOptions {
  readonly memory: MemoryStore;
  /** What the folder gave to read, if anything. */
  readonly seed: StoredSnapshot | undefined;
  /** Opens the store in the folder, once that is held. */
  readonly open: () => Promise<FileStore>;
}

/** Is the one store until it can be the other; not back again. */
export class FallbackStore implements SnapshotStore, WatchedStore {
  /** Set by who watches it. */
  trouble: StoreTrouble | undefined;
  readonly #memory: MemoryStore;
  readonly #open: () => Promise<FileStore>;
  #file: FileStore | undefined;
  /** What has to be in the folder. */
  #last: Snapshot | undefined;

  constructor({ memory, seed, open }: LateStoreOptions) {
    this.#memory = memory;
    this.#open = open;
    this.#last = seed?.snapshot;
  }

  get durable(): boolean {
    return this.#now.durable;
  }

  get place(): string {
    return this.#now.place;
  }

  get #now(): SnapshotStore {
    return this.#file ?? this.#memory;
  }

  load(): Promise<StoredSnapshot | undefined> {
    return this.#now.load();
  }

  save(snapshot: Snapshot, options: SaveOptions): Promise<SaveReport> {
    this.#last = snapshot;
    return this.#now.save(snapshot, options);
  }

  list(): Promise<readonly StoreEntry[]> {
    return this.#now.list();
  }

  read(id: string): Promise<StoredSnapshot | undefined> {
    return this.#now.read(id);
  }

  findings(): readonly Finding[] {
    return this.#now.findings();
  }

  check(): Promise<boolean> {
    return this.#file?.check() ?? Promise.resolve(false);
  }

  async reopen(options: SaveOptions): Promise<void> {
    if (this.#file !== undefined) return await this.#file.reopen(options);
    const file = await this.#open();
    await file.load(); // what is there already is not written again
    let saved: Snapshot | undefined;
    while (saved !== this.#last) { // more may come meanwhile
      const last = this.#last!;
      await file.save(last, options);
      saved = last;
    }
    this.#file = file;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#file?.[Symbol.asyncDispose]();
    await this.#memory[Symbol.asyncDispose]();
  }
}
