/**
 * A store in a folder, one file a snapshot: `snapshots/<sequence>-<id>.snapshot`. Of a large snapshot
 * in which little changed it is a patch (`lineage.ts`).
 *
 * A save writes under a temporary name, flushes the file, renames it and flushes the folder, and only
 * then removes what is too old: at each moment a loss of power leaves the snapshot before or this one.
 * The order of snapshots is that of their sequence numbers; the clock is not asked.
 *
 * @module
 */
import { join } from "node:path";
import type { Finding } from "../model/finding.ts";
import { type FileSystem, makeFolders } from "./file_system.ts";
import { lacksBases, type Lineage, nextFile } from "./lineage.ts";
import { probeFolder } from "./probe_folder.ts";
import { nextRestorePoints, type RestorePoint, withinHistory } from "./restore_points.ts";
import type { Snapshot } from "../snapshot/snapshot.ts";
import {
  decodeHead,
  decodeSnapshot,
  encodeSnapshot,
  headOf,
  MAX_HEAD,
  SNAPSHOT_NAME,
  type SnapshotHead,
} from "./snapshot_file.ts";
import {
  type SaveOptions,
  type SaveReport,
  type SnapshotStore,
  type StoredSnapshot,
  type StoreEntry,
  storeError,
  type StoreTrouble,
} from "./store.ts";
import { StoreFolder } from "./store_folder.ts";
import type { WatchedStore } from "./store_watch.ts";

/** Snapshots kept unless said otherwise. */
export const KEEP = 20;

/** Options of {@link FileStore.open}. */
export interface FileStoreOptions {
  readonly files: FileSystem;
  /** Milliseconds since the epoch. */
  readonly now: () => number;
  /** Number of snapshots kept; default {@link KEEP}. */
  readonly keep?: number;
  /** Told of each finding as it is made. Must not throw. */
  readonly onFinding?: (finding: Finding) => void;
  /** Asked before anything takes its place in the store; rejects where the store is not ours (any more). */
  readonly mayWrite?: () => Promise<void>;
}

interface Entry extends SnapshotHead {
  readonly name: string;
  /** Its length, where this process wrote it. */
  readonly bytes?: number;
}

/** Keeps snapshots in a folder. The folder must be held by this process (`store_lock.ts`). */
export class FileStore implements SnapshotStore, WatchedStore {
  readonly durable = true;
  readonly place: string;
  /** Set by who watches it. */
  trouble: StoreTrouble | undefined;
  readonly #folder: StoreFolder;
  readonly #files: FileSystem;
  readonly #options: FileStoreOptions;
  /** Oldest first. */
  #entries: Entry[] = [];
  /** Highest sequence number ever seen here, damaged and unfinished files included. */
  #sequence = 0;
  /** Highest sequence number of a finished file at the last listing, usable or not. */
  #finished = 0;
  /** Id of the newest, once it was verified or written by us. */
  #newest: string | undefined;
  /** The newest, where its name could not be flushed. */
  #unflushed: Entry | undefined;
  /** What was last to be saved, or was loaded: what has to be here. */
  #last: Snapshot | undefined;
  /** What the next save can build on: only files that this process wrote. */
  #lineage: Lineage | undefined;
  /** The last snapshot that was loaded or written; the next save looks for losses against it. */
  #previous: (Entry & Pick<StoredSnapshot, "snapshot">) | undefined;

  private constructor(folder: string, options: FileStoreOptions) {
    this.place = folder;
    this.#folder = new StoreFolder(join(folder, "snapshots"), {
      files: options.files,
      what: "the snapshot",
      isAside: (name) => SNAPSHOT_NAME.exec(name)?.[2] === ".damaged",
      onFinding: options.onFinding,
    });
    this.#files = options.files;
    this.#options = options;
  }

  /**
   * Opens the store in `folder`, which is made if it does not exist; removes what an earlier process
   * left unfinished. Throws {@link StoreError} where the folder cannot be made or read.
   */
  static async open(folder: string, options: FileStoreOptions): Promise<FileStore> {
    const store = new FileStore(folder, options);
    await store.#open();
    return store;
  }

  async #open(): Promise<void> {
    try {
      await makeFolders(this.#folder.path, this.#files);
      await this.#takeStock();
      // What is served from here must not be undone by a loss of power: a process that was killed
      // may have left its last rename unflushed.
      await this.#files.syncFolder(this.#folder.path);
    } catch (cause) {
      throw storeError(`the store ${this.place} cannot be opened`, cause);
    }
  }

  async #takeStock(): Promise<void> {
    const names = (await this.#files.list(this.#folder.path)).filter((name) =>
      SNAPSHOT_NAME.test(name)
    );
    this.#entries = [];
    for (const name of names.toSorted()) {
      const [, sequence, suffix] = SNAPSHOT_NAME.exec(name)!;
      this.#sequence = Math.max(this.#sequence, Number(sequence));
      if (suffix === ".tmp") await this.#folder.removeQuietly(name);
      else this.#finished = Math.max(this.#finished, Number(sequence));
      if (suffix !== undefined) continue;
      const head = await this.#folder.readOrSetAside(name, async () => {
        return decodeHead(await this.#files.read(this.#folder.at(name), MAX_HEAD));
      });
      if (head !== undefined) this.#entries.push({ ...head, sequence: Number(sequence), name });
    }
  }

  async load(): Promise<StoredSnapshot | undefined> {
    while (this.#entries.length > 0) {
      const entry = this.#entries.at(-1)!;
      const stored = await this.#readOrDrop(entry);
      if (stored === undefined) continue;
      // A patch that has lost a base is saved again, whole.
      if (this.#hasItsBases(entry)) this.#newest = stored.snapshot.id;
      this.#last ??= stored.snapshot;
      this.#previous = { ...entry, snapshot: stored.snapshot };
      return entry.sequence < this.#finished ? { ...stored, superseded: true } : stored;
    }
    return undefined;
  }

  save(snapshot: Snapshot, { signal }: SaveOptions): Promise<SaveReport> {
    return this.#folder.inTurn(async () => {
      this.#last = snapshot;
      return await this.#save(snapshot, signal);
    });
  }

  /** Whether what was saved is here, and more can be. Rejects with the file system's error where nothing can be written. */
  check(): Promise<boolean> {
    return this.#folder.inTurn(async () => {
      await probeFolder(this.#folder.path, this.#files);
      const newest = this.#entries.at(-1);
      if (newest === undefined) return this.#last === undefined;
      await this.#files.size(this.#folder.at(newest.name));
      return await this.#checkBases(newest);
    });
  }

  /** Takes stock anew, in a folder that was gone or could not be written; saves again what has to be here. Throws `StoreError`. */
  reopen({ signal }: SaveOptions): Promise<void> {
    return this.#folder.inTurn(async () => {
      this.#newest = this.#lineage = undefined;
      await this.#open();
      // Only what seems to be there already is worth reading.
      if (this.#entries.at(-1)?.id === this.#last?.id) await this.load();
      if (this.#last !== undefined) await this.#save(this.#last, signal);
    });
  }

  async #save(snapshot: Snapshot, signal: AbortSignal): Promise<SaveReport> {
    signal.throwIfAborted();
    if (snapshot.id === this.#newest) return { written: false, bytes: 0 };
    const sequence = ++this.#sequence;
    const name = `${String(sequence).padStart(12, "0")}-${snapshot.id}.snapshot`;
    const { patch, lineage } = nextFile(await this.#soundLineage(), snapshot, name);
    const [savedAt, previous] = [this.#options.now(), this.#previous];
    const points = nextRestorePoints(previous?.restorePoints ?? [], previous, snapshot, savedAt);
    const writing = { sequence, savedAt, patch, restorePoints: points };
    const { mayWrite } = this.#options;
    let bytes: number;
    try {
      bytes = await this.#folder.put(name, encodeSnapshot(snapshot, writing), { signal, mayWrite });
    } catch (cause) {
      if (signal.aborted) throw cause;
      if (isFull(cause) && await this.#makeRoom()) return await this.#save(snapshot, signal);
      throw storeError(`the snapshot ${snapshot.id} cannot be saved in ${this.place}`, cause);
    }
    this.#newest = undefined;
    const entry = { ...headOf(snapshot, writing), name, bytes };
    await this.#flush(entry);
    this.#previous = { ...entry, snapshot };
    this.#lineage = lineage;
    this.#newest = snapshot.id;
    await this.#prune(this.#options.keep ?? KEEP, points);
    return { written: true, bytes };
  }

  async #flush(entry: Entry): Promise<void> {
    this.#entries.push(entry);
    try {
      await this.#files.syncFolder(this.#folder.path);
      this.#unflushed = undefined;
    } catch (cause) {
      // One that nobody was promised is enough: tries must not fill the disk.
      const before = this.#unflushed;
      this.#unflushed = entry;
      if (before !== undefined) {
        this.#entries = this.#entries.filter((e) => e !== before);
        await this.#folder.removeQuietly(before.name);
      }
      throw storeError(`the snapshot ${entry.id} may not survive a loss of power`, cause);
    }
  }

  list(): Promise<readonly StoreEntry[]> {
    const usable = this.#entries.filter((one) => !one.bases || this.#basesOf(one).length > 0);
    return Promise.resolve(
      usable.reverse().map(({ id, savedAt, sequence, resources }) => ({
        id,
        savedAt,
        sequence,
        resources,
      })),
    );
  }

  async read(id: string): Promise<StoredSnapshot | undefined> {
    const entry = this.#entries.findLast((e) => e.id === id);
    if (entry === undefined) return undefined;
    try {
      return await this.#read(entry);
    } catch (cause) {
      throw storeError(`the snapshot ${id} cannot be read`, cause);
    }
  }

  findings(): readonly Finding[] {
    return this.#folder.findings.list();
  }

  /** Adds a finding about the store. */
  report(finding: Finding): void {
    this.#folder.findings.report(finding);
  }

  [Symbol.asyncDispose](): Promise<void> {
    this.#entries = [];
    return Promise.resolve();
  }

  /** `readBase` gives undefined for a base that is of no use; nothing more is built on that. */
  async #read(
    entry: Entry,
    readBase = (base: Entry): Promise<StoredSnapshot | undefined> =>
      this.#read(base).catch(() => this.#lineage = undefined),
  ): Promise<StoredSnapshot> {
    const bytes = await this.#folder.read(entry.name);
    if (entry.bases === undefined) return decodeSnapshot(bytes);
    for (const base of this.#basesOf(entry)) {
      const stored = await readBase(base);
      if (stored !== undefined) return decodeSnapshot(bytes, stored.snapshot);
    }
    throw new Error(lacksBases(entry.bases));
  }

  async #readOrDrop(entry: Entry): Promise<StoredSnapshot | undefined> {
    const read = () => this.#read(entry, (base) => this.#readOrDrop(base));
    const stored = await this.#folder.readOrSetAside(entry.name, read);
    if (stored !== undefined) return stored;
    this.#entries = this.#entries.filter((one) => one !== entry);
    this.#newest = undefined; // it may have been this one, or have needed it
    return undefined;
  }

  /** Those that are known to be here, the newest first. */
  #basesOf({ bases = [] }: Pick<Entry, "bases">): Entry[] {
    return this.#entries.filter((one) => !one.bases && bases.includes(one.name)).reverse();
  }

  #hasItsBases(patch: Pick<Entry, "bases">): boolean {
    return this.#basesOf(patch).length === (patch.bases?.length ?? 0);
  }

  /** Whether all are there; one of another length than was written is set aside. Rejects with the file system's error. */
  async #checkBases(patch: Pick<Entry, "bases">): Promise<boolean> {
    for (const base of this.#basesOf(patch)) {
      const size = await this.#files.size(this.#folder.at(base.name));
      if (size !== (base.bytes ?? size)) await this.#readOrDrop(base);
    }
    return this.#hasItsBases(patch);
  }

  /** A patch of files that were removed or cut off meanwhile would be no save. */
  async #soundLineage(): Promise<Lineage | undefined> {
    const lineage = this.#lineage;
    return lineage && await this.#checkBases(lineage).catch(() => false) ? lineage : undefined;
  }

  /** Being safe on disk goes before having a history, and then before having a second base. False: nothing can go. */
  async #makeRoom(): Promise<boolean> {
    if (await this.#prune(1, [])) return true;
    if (this.#basesOf(this.#entries.at(-1) ?? {}).length < 2) return false;
    await this.load(); // the base that stays has to verify
    return await this.#prune(1, [], 1);
  }

  /** Keeps the newest `keep`, the restore points and `bases` bases of each; false if that is all. */
  async #prune(keep: number, points: readonly RestorePoint[], bases = Infinity): Promise<boolean> {
    const kept = new Set(
      withinHistory(this.#entries, keep, points)
        .flatMap((one) => [one, ...this.#basesOf(one).slice(0, bases)]),
    );
    const old = this.#entries.filter((one) => !kept.has(one));
    this.#entries = this.#entries.filter((one) => kept.has(one));
    for (const { name } of old.reverse()) await this.#folder.removeQuietly(name);
    return old.length > 0;
  }
}

/** Whether the disk, or what this user may have of it, is full. */
function isFull(error: unknown): boolean {
  const { code } = error as { code?: unknown };
  return code === "ENOSPC" || code === "EDQUOT";
}
