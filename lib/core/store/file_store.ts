/**
 * The on-disk snapshot store, with one file per snapshot: `snapshots/<sequence>-<id>.snapshot`. A
 * small change to a large snapshot is saved as a patch (see `lineage.ts`).
 *
 * A save writes a temporary file, fsyncs it, renames it and fsyncs the folder. Only then does it
 * prune old files, so a power loss at any point leaves either the previous snapshot or the new one.
 * Snapshots are ordered by sequence number, never by time.
 */
import { type Slices, systemSlices } from "../../base/util/slices.ts";
import { join } from "node:path";
import type { Finding } from "../../base/model/finding.ts";
import { type FileSystem, isDiskFull, makeFolders } from "./file_system.ts";
import { type Lineage, missingBasesMessage, planSave } from "./lineage.ts";
import { probeFolder } from "./probe_folder.ts";
import { nextRestorePoints, withinHistory } from "./restore_points.ts";
import { isRoutineSnapshot } from "../safety/routine_change.ts";
import { differInOrigins, type Snapshot } from "../snapshot/snapshot.ts";
import {
  decodeHead,
  decodeInSteps,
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

/** Reading an older snapshot lets pushes run at this interval, in milliseconds. */
const READ_SLICE_MS = 2;

/** Default number of snapshots to keep. */
export const DEFAULT_KEEP = 20;

export interface FileStoreOptions {
  readonly files: FileSystem;
  /** Returns milliseconds since the epoch. */
  readonly now: () => number;
  /** Number of snapshots to keep. Default: {@link DEFAULT_KEEP}. */
  readonly keep?: number;
  /** Called for each new finding. Must not throw. */
  readonly onFinding?: (finding: Finding) => void;
  /** Called before a file is renamed into place. Rejects unless this process owns the store. */
  readonly mayWrite?: () => Promise<void>;
}

interface Entry extends SnapshotHead {
  readonly name: string;
  /** File size. Set only if this process wrote the file. */
  readonly bytes?: number;
}

/** Stores snapshots in a folder. This process must hold the folder's lock (see `store_lock.ts`). */
export class FileStore implements SnapshotStore, WatchedStore {
  readonly durable = true;
  readonly place: string;
  /** Set by the store watch. */
  trouble: StoreTrouble | undefined;
  /** Whether the last save has failed, with no successful check since. */
  #hasFailed = false;
  readonly #folder: StoreFolder;
  readonly #files: FileSystem;
  readonly #options: FileStoreOptions;
  /** Oldest first. */
  #entries: Entry[] = [];
  /** Highest sequence number seen so far, including damaged and temporary files. */
  #sequence = 0;
  /** Highest sequence number of a completed file, usable or not, as of the last scan. */
  #finished = 0;
  /** Id of the newest snapshot, once this process has verified or written it. */
  #newest: string | undefined;
  /** The newest entry, if the folder fsync after its rename failed. */
  #unflushed: Entry | undefined;
  /** The last snapshot passed to `save`, or else the loaded one. The store must contain it. */
  #last: Snapshot | undefined;
  /** The files that the next save can patch. Includes only files that this process wrote. */
  #lineage: Lineage | undefined;
  /** The last snapshot loaded or written. The next save compares against it to detect deletions. */
  #previous: (Entry & Pick<StoredSnapshot, "snapshot">) | undefined;

  private constructor(folder: string, options: FileStoreOptions) {
    this.place = folder;
    this.#folder = new StoreFolder(join(folder, "snapshots"), {
      files: options.files,
      description: "the snapshot",
      isSetAside: (name) => SNAPSHOT_NAME.exec(name)?.[2] === ".damaged",
      onFinding: options.onFinding,
    });
    this.#files = options.files;
    this.#options = options;
  }

  /**
   * Opens the store in `folder`, creating the folder if needed, and removes leftover temporary
   * files. Throws {@link StoreError} if the folder cannot be created or read.
   */
  static async open(folder: string, options: FileStoreOptions): Promise<FileStore> {
    const store = new FileStore(folder, options);
    await store.#open();
    return store;
  }

  async #open(): Promise<void> {
    try {
      await makeFolders(this.#folder.path, this.#files);
      await this.#scan();
      // A killed process may not have synced its last rename. Sync it, so that a power loss cannot
      // undo a snapshot that is being served.
      await this.#files.syncFolder(this.#folder.path);
    } catch (cause) {
      throw storeError(`cannot open the store ${this.place}`, cause);
    }
  }

  async #scan(): Promise<void> {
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
        return decodeHead(await this.#files.read(this.#folder.pathOf(name), MAX_HEAD));
      });
      if (head !== undefined) this.#entries.push({ ...head, sequence: Number(sequence), name });
    }
  }

  async load(): Promise<StoredSnapshot | undefined> {
    while (this.#entries.length > 0) {
      const entry = this.#entries.at(-1)!;
      const stored = await this.#readOrDrop(entry);
      if (stored === undefined) continue;
      // If a patch has lost a base, leave `#newest` unset so that the snapshot is saved again in
      // full.
      if (this.#hasAllBases(entry)) this.#newest = stored.snapshot.id;
      this.#last ??= stored.snapshot;
      this.#previous = { ...entry, snapshot: stored.snapshot };
      return entry.sequence < this.#finished ? { ...stored, superseded: true } : stored;
    }
    return undefined;
  }

  save(snapshot: Snapshot, { signal }: SaveOptions): Promise<SaveReport> {
    return this.#folder.runExclusive(async () => {
      this.#last = snapshot;
      this.#hasFailed = true;
      const report = await this.#save(snapshot, signal);
      this.#hasFailed = false;
      return report;
    });
  }

  /** Returns whether the last saved snapshot is still on disk. See {@link WatchedStore.check}. */
  check(isProbing: boolean): Promise<boolean> {
    return this.#folder.runExclusive(async () => {
      if (isProbing || this.#hasFailed) await probeFolder(this.#folder.path, this.#files);
      this.#hasFailed = false;
      const newest = this.#entries.at(-1);
      if (newest === undefined) return this.#last === undefined;
      await this.#files.size(this.#folder.pathOf(newest.name));
      return await this.#checkBases(newest);
    });
  }

  /**
   * Rescans a folder that was missing or unwritable, and saves the last snapshot again if needed.
   * Throws `StoreError`.
   */
  reopen({ signal }: SaveOptions): Promise<void> {
    return this.#folder.runExclusive(async () => {
      this.#newest = this.#lineage = undefined;
      await this.#open();
      // Read the newest file only if it appears to hold the last snapshot already.
      if (this.#entries.at(-1)?.id === this.#last?.id) await this.load();
      if (this.#last !== undefined) await this.#save(this.#last, signal);
    });
  }

  async #save(snapshot: Snapshot, signal: AbortSignal): Promise<SaveReport> {
    signal.throwIfAborted();
    const isStored = snapshot.id === this.#newest &&
      !differInOrigins(snapshot, this.#previous!.snapshot);
    if (isStored) return { written: false, bytes: 0 };
    const sequence = ++this.#sequence;
    const name = `${String(sequence).padStart(12, "0")}-${snapshot.id}.snapshot`;
    const { patch, lineage } = planSave(await this.#intactLineage(), snapshot, name);
    const [savedAt, previous] = [this.#options.now(), this.#previous];
    const routine = isRoutineSnapshot(previous?.snapshot, snapshot) || undefined;
    const next = { snapshot, savedAt, routine };
    const points = nextRestorePoints(previous?.restorePoints ?? [], previous, next);
    const encodeOptions = { sequence, savedAt, patch, restorePoints: points, routine };
    const { mayWrite } = this.#options;
    let bytes: number;
    try {
      bytes = await this.#folder.put(name, encodeSnapshot(snapshot, encodeOptions), {
        signal,
        mayWrite,
      });
    } catch (cause) {
      if (signal.aborted) throw cause;
      if (isDiskFull(cause) && await this.#freeSpace()) return await this.#save(snapshot, signal);
      throw storeError(`cannot save snapshot ${snapshot.id} in ${this.place}`, cause);
    }
    this.#newest = undefined;
    const entry = { ...headOf(snapshot, encodeOptions), name, bytes };
    await this.#flush(entry);
    this.#previous = { ...entry, snapshot };
    this.#lineage = lineage;
    this.#newest = snapshot.id;
    await this.#prune(withinHistory(this.#entries, this.#options.keep ?? DEFAULT_KEEP, points));
    return { written: true, bytes };
  }

  async #flush(entry: Entry): Promise<void> {
    this.#entries.push(entry);
    try {
      await this.#files.syncFolder(this.#folder.path);
      this.#unflushed = undefined;
    } catch (cause) {
      // Keep only one unsynced file, so that retries do not fill the disk.
      const before = this.#unflushed;
      this.#unflushed = entry;
      if (before !== undefined) {
        this.#entries = this.#entries.filter((e) => e !== before);
        await this.#folder.removeQuietly(before.name);
      }
      throw storeError(`snapshot ${entry.id} may not survive a power loss`, cause);
    }
  }

  list(): Promise<readonly StoreEntry[]> {
    const usable = this.#entries.filter((one) => !one.bases || this.#basesOf(one).length > 0);
    // A snapshot is saved again when only its origins change.
    const distinct = usable.filter(({ id }, at) => id !== usable[at + 1]?.id);
    return Promise.resolve(
      distinct.reverse().map(({ id, savedAt, sequence, resources }) => ({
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
      return await this.#read(entry, systemSlices(READ_SLICE_MS));
    } catch (cause) {
      throw storeError(`cannot read snapshot ${id}`, cause);
    }
  }

  findings(): readonly Finding[] {
    return this.#folder.findings.list();
  }

  report(finding: Finding): void {
    this.#folder.findings.report(finding);
  }

  [Symbol.asyncDispose](): Promise<void> {
    this.#entries = [];
    return Promise.resolve();
  }

  /** Reads a snapshot. If `readBase` returns undefined, later saves do not patch that bad base. */
  async #read(
    entry: Entry,
    slices: Slices,
    readBase = (base: Entry): Promise<StoredSnapshot | undefined> =>
      this.#read(base, slices).catch(() => this.#lineage = undefined),
  ): Promise<StoredSnapshot> {
    const bytes = await this.#folder.read(entry.name);
    if (entry.bases === undefined) return await slices.finish(decodeInSteps(bytes));
    for (const base of this.#basesOf(entry)) {
      const stored = await readBase(base);
      if (stored !== undefined) return await slices.finish(decodeInSteps(bytes, stored.snapshot));
    }
    throw new Error(missingBasesMessage(entry.bases));
  }

  async #readOrDrop(entry: Entry): Promise<StoredSnapshot | undefined> {
    const read = () => this.#read(entry, systemSlices(Infinity), (base) => this.#readOrDrop(base));
    const stored = await this.#folder.readOrSetAside(entry.name, read);
    if (stored !== undefined) return stored;
    this.#entries = this.#entries.filter((one) => one !== entry);
    this.#newest = undefined; // the newest snapshot may be this file, or a patch of it
    return undefined;
  }

  /** Returns the bases of a patch that are known to exist, newest first. */
  #basesOf({ bases = [] }: Pick<Entry, "bases">): Entry[] {
    return this.#entries.filter((one) => !one.bases && bases.includes(one.name)).reverse();
  }

  #hasAllBases(patch: Pick<Entry, "bases">): boolean {
    return this.#basesOf(patch).length === (patch.bases?.length ?? 0);
  }

  /**
   * Returns whether all bases exist. Verifies any base whose size changed, and sets it aside if it
   * is damaged. Rejects with the file system's error.
   */
  async #checkBases(patch: Pick<Entry, "bases">): Promise<boolean> {
    for (const base of this.#basesOf(patch)) {
      const size = await this.#files.size(this.#folder.pathOf(base.name));
      if (size !== (base.bytes ?? size)) await this.#readOrDrop(base);
    }
    return this.#hasAllBases(patch);
  }

  /** Returns the lineage if its bases are intact. A patch of a damaged base would be unreadable. */
  async #intactLineage(): Promise<Lineage | undefined> {
    const lineage = this.#lineage;
    return lineage && await this.#checkBases(lineage).catch(() => false) ? lineage : undefined;
  }

  /** Frees space by dropping the history, then the second base. Returns false if it cannot. */
  async #freeSpace(): Promise<boolean> {
    if (await this.#prune(this.#entries.slice(-1))) return true;
    if (this.#basesOf(this.#entries.at(-1) ?? {}).length < 2) return false;
    await this.load(); // the remaining base must be verified first
    return await this.#prune(this.#entries.slice(-1), 1);
  }

  /** Removes all but `keep` and up to `bases` bases of each. Returns whether it removed any. */
  async #prune(keep: readonly Entry[], bases = Infinity): Promise<boolean> {
    const kept = new Set(keep.flatMap((one) => [one, ...this.#basesOf(one).slice(0, bases)]));
    const old = this.#entries.filter((one) => !kept.has(one));
    this.#entries = this.#entries.filter((one) => kept.has(one));
    for (const { name } of old.reverse()) await this.#folder.removeQuietly(name);
    return old.length > 0;
  }
}
