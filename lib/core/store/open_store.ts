/**
 * Opens and locks the snapshot store. If the folder is not writable, falls back to memory, seeded
 * from whatever is still readable, until the folder becomes writable.
 */
import { errorMessage } from "../../base/util/error_message.ts";
import type { Finding } from "../../base/model/finding.ts";
import type { Snapshot } from "../snapshot/snapshot.ts";
import type { FileSystem } from "./file_system.ts";
import { DEFAULT_KEEP, FileStore } from "./file_store.ts";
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
import { PendingOwnership, StoreOwnership } from "./store_ownership.ts";
import { type lockStore, StoreLockedError, type StoreOwner } from "./store_lock.ts";
import type { WatchedStore } from "./store_watch.ts";

export interface OpenStoreOptions {
  readonly files: FileSystem;
  /** Acquires the lock: `lockStore`, or a fake in tests. */
  readonly lock: typeof lockStore;
  /** Identifies this process to another one that finds the store locked. */
  readonly owner: StoreOwner;
  /** Returns milliseconds since the epoch. */
  readonly now: () => number;
  /** Number of snapshots to keep. */
  readonly keep?: number;
  /** Called for each new finding. Must not throw. */
  readonly onFinding?: (finding: Finding) => void;
}

/** An open store. Disposing it closes the store, then releases the lock. */
export interface OpenedStore extends AsyncDisposable {
  readonly store: SnapshotStore & WatchedStore & { trouble: StoreTrouble | undefined };
  /** The store watch must call `keep` on this periodically. */
  readonly ownership: Pick<StoreOwnership, "keep" | "verify">;
  /** The previous owner, if it was killed or crashed without releasing the store. */
  readonly abandonedBy: StoreOwner | undefined;
}

/**
 * Opens the store in the absolute path `folder`, creating the folder if needed. If the folder is
 * not writable, returns an in-memory store with a finding; `durable` stays false until the store
 * watch finds the folder writable. Throws {@link StoreLockedError} if another process holds the
 * store.
 */
export async function openStore(folder: string, options: OpenStoreOptions): Promise<OpenedStore> {
  await using opened = new AsyncDisposableStack();
  try {
    const ownership = opened.use(await StoreOwnership.acquire(folder, options));
    const mayWrite = () => ownership.verify();
    const store = opened.use(await FileStore.open(folder, { ...options, mayWrite }));
    if (ownership.unenforced !== undefined) {
      store.report(unlockedFinding(folder, ownership.unenforced));
    }
    const all = opened.move();
    return {
      store,
      ownership,
      abandonedBy: ownership.abandonedBy,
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
    message: `cannot write to the store: ${errorMessage(error)}; ` +
      "snapshots are kept in memory only and will be lost on restart",
    hint: "use --store with a writable directory, or make this one writable",
    position: { file: folder },
  };
  options.onFinding?.(finding);
  const memory = new MemoryStore({
    keep: options.keep ?? DEFAULT_KEEP,
    now: options.now,
    findings: [finding],
    ...(seed === undefined ? {} : { seed }),
  });
  await using opened = new AsyncDisposableStack();
  const ownership = opened.use(new PendingOwnership(folder, options));
  const mayWrite = () => ownership.verify();
  const open = () => FileStore.open(folder, { ...options, mayWrite });
  const store = opened.use(new FallbackSnapshotStore(opened.use(memory), open));
  if (seed !== undefined) store.saveLater(seed.snapshot);
  const all = opened.move();
  return {
    store,
    ownership,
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

/** Returns the newest snapshot that can still be read from an unwritable folder. */
async function readNewest(
  folder: string,
  options: OpenStoreOptions,
): Promise<StoredSnapshot | undefined> {
  try {
    await using store = await FileStore.open(folder, options);
    return await store.load();
  } catch {
    return undefined; // the finding already reports why the folder is unusable
  }
}

function unlockedFinding(folder: string, reason: string): Finding {
  return {
    severity: "warning",
    rule: "store/unlocked",
    message:
      `the file system cannot lock files (${reason}): nothing prevents a second process from ` +
      `using this store`,
    hint: "keep the store on a local disk",
    position: { file: folder },
  };
}
