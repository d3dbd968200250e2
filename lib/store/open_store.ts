/**
 * Opens the store of a process: locked, in a folder; or, where the folder cannot be written, in
 * memory with what the folder still gives to read, until it can.
 *
 * @module
 */
import { errorMessage } from "../base/error_message.ts";
import type { Finding } from "../model/finding.ts";
import type { Snapshot } from "../snapshot/snapshot.ts";
import type { FileSystem } from "./file_system.ts";
import { FileStore, KEEP } from "./file_store.ts";
import { FallbackStore } from "./fallback_store.ts";
import { MemoryStore } from "./memory_store.ts";
import type {
  SaveOptions,
  SaveReport,
  SnapshotStore,
  StoredSnapshot,
  StoreEntry,
  StoreTrouble,
} from "./store.ts";
import { LateHold, StoreHold } from "./store_hold.ts";
import { type lockStore, StoreLockedError, type StoreOwner } from "./store_lock.ts";
import type { WatchedStore } from "./store_watch.ts";

/** Options of {@link openStore}. */
export interface OpenStoreOptions {
  readonly files: FileSystem;
  /** Takes the lock: `lockStore`, or a test's. */
  readonly lock: typeof lockStore;
  /** Who this process is, for a second one that finds the store taken. */
  readonly owner: StoreOwner;
  /** Milliseconds since the epoch. */
  readonly now: () => number;
  /** Number of snapshots kept. */
  readonly keep?: number;
  /** Told of each finding as it is made. Must not throw. */
  readonly onFinding?: (finding: Finding) => void;
}

/** The store of this process. Disposing it closes the store, then lets go of the lock. */
export interface OpenedStore extends AsyncDisposable {
  readonly store: SnapshotStore & WatchedStore & { trouble: StoreTrouble | undefined };
  /** To be kept by who watches the store. */
  readonly hold: Pick<StoreHold, "keep" | "verify">;
  /** The process that had the store before and ended without letting go of it (killed, crashed). */
  readonly abandonedBy: StoreOwner | undefined;
}

/**
 * Opens the store in `folder` (absolute), which is made if it does not exist. A folder that cannot be
 * written gives a store in memory with a finding that says so (`durable` is false), until whoever
 * watches it finds that it can.
 * Throws {@link StoreLockedError} where another process has the store.
 */
export async function openStore(folder: string, options: OpenStoreOptions): Promise<OpenedStore> {
  await using opened = new AsyncDisposableStack();
  try {
    const hold = opened.use(await StoreHold.take(folder, options));
    const mayWrite = () => hold.verify();
    const store = opened.use(await FileStore.open(folder, { ...options, mayWrite }));
    if (hold.unenforced !== undefined) store.report(unlocked(folder, hold.unenforced));
    const all = opened.move();
    return {
      store,
      hold,
      abandonedBy: hold.abandonedBy,
      [Symbol.asyncDispose]: () => all.disposeAsync(),
    };
  } catch (error) {
    if (error instanceof StoreLockedError) throw error;
    return await openInMemory(folder, error, options);
  }
}

async function openInMemory(
  folder: string,
  error: unknown,
  options: OpenStoreOptions,
): Promise<OpenedStore> {
  const seed = await readNewest(folder, options);
  const finding: Finding = {
    severity: "warning",
    rule: "store/unwritable",
    message: `the store cannot be written: ${errorMessage(error)}; ` +
      `snapshots are kept in memory only, and a restart will not find them`,
    hint: "use --store with a writable directory, or make this one writable",
    position: { file: folder },
  };
  options.onFinding?.(finding);
  const memory = new MemoryStore({
    keep: options.keep ?? KEEP,
    now: options.now,
    findings: [finding],
    ...(seed === undefined ? {} : { seed }),
  });
  await using opened = new AsyncDisposableStack();
  const hold = opened.use(new LateHold(folder, options));
  const mayWrite = () => hold.verify();
  const open = () => FileStore.open(folder, { ...options, mayWrite });
  const store = opened.use(new FallbackSnapshotStore(opened.use(memory), open));
  if (seed !== undefined) store.saveLater(seed.snapshot);
  const all = opened.move();
  return {
    store,
    hold,
    abandonedBy: undefined,
    [Symbol.asyncDispose]: () => all.disposeAsync(),
  };
}

class FallbackSnapshotStore extends FallbackStore<SnapshotStore> implements SnapshotStore {
  /** Set by the store watch. */
  trouble: StoreTrouble | undefined;

  get place(): string {
    return this.current.place;
  }

  load(): Promise<StoredSnapshot | undefined> {
    return this.current.load();
  }

  save(snapshot: Snapshot, options: SaveOptions): Promise<SaveReport> {
    if (!this.durable) this.saveLater(snapshot);
    return this.current.save(snapshot, options);
  }

  /** Makes this the only snapshot that is written to disk at the switch. */
  saveLater(snapshot: Snapshot): void {
    this.pending.clear();
    this.pending.set(snapshot.id, (disk, options) => disk.save(snapshot, options));
  }

  list(): Promise<readonly StoreEntry[]> {
    return this.current.list();
  }

  read(id: string): Promise<StoredSnapshot | undefined> {
    return this.current.read(id);
  }
}

/** What a folder that cannot be written still gives to read. */
async function readNewest(
  folder: string,
  options: OpenStoreOptions,
): Promise<StoredSnapshot | undefined> {
  try {
    await using store = await FileStore.open(folder, options);
    return await store.load();
  } catch {
    return undefined; // the finding already says why the folder is of no use
  }
}

function unlocked(folder: string, why: string): Finding {
  return {
    severity: "warning",
    rule: "store/unlocked",
    message: `the file system cannot lock files (${why}): nothing keeps a second process from ` +
      `using this store`,
    hint: "keep the store on a local disk",
    position: { file: folder },
  };
}
