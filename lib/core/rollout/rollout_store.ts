/**
 * Persists a rollout as `rollout/state` plus one `rollout/<id>.snapshot` for each snapshot that the
 * state references. These are copies because the history is pruned and never contains the snapshots
 * that a wave builds without parked changes. Snapshots are written before the state that references
 * them and deleted only after it is replaced.
 */
import { join } from "node:path";
import type { Finding } from "../../base/model/finding.ts";
import { type FileSystem, makeFolders } from "../store/file_system.ts";
import type { Snapshot } from "../snapshot/snapshot.ts";
import { decodeSnapshot, encodeSnapshot } from "../store/snapshot_file.ts";
import { type SaveOptions, type SaveReport, StoreError, storeError } from "../store/store.ts";
import { StoreFolder } from "../store/store_folder.ts";
import type { WatchedStore } from "../store/store_watch.ts";
import type { RolloutState } from "./plan.ts";
import {
  decodeState,
  encodeState,
  mapState,
  NO_STATE,
  recordOf,
  type StateRecord,
} from "./state_file.ts";

const STATE = "state";

export interface RolloutStoreOptions {
  readonly files: FileSystem;
  /** Returns milliseconds since the epoch. */
  readonly now: () => number;
  /** Called before each write. Rejects unless this process holds the store's lock. */
  readonly mayWrite?: () => Promise<void>;
  /** Called for each new finding. Must not throw. */
  readonly onFinding?: (finding: Finding) => void;
}

/** Stores the state of a rollout. Creates no files before the first save. */
export class RolloutStore implements WatchedStore {
  readonly #folder: StoreFolder;
  readonly #options: RolloutStoreOptions;
  /** The record that should be on disk. */
  #last: StateRecord | undefined;
  /** Names of the files that this process has verified or written. */
  #verified = new Set<string>();

  /** `place` is the store directory. */
  constructor(place: string, options: RolloutStoreOptions) {
    this.#options = options;
    this.#folder = new StoreFolder(join(place, "rollout"), {
      ...options,
      description: "a rollout file",
      isSetAside: (name) => name.endsWith(".damaged"),
    });
  }

  /**
   * Loads the last saved state. Calls `fallback` for a snapshot whose copy is missing or
   * unreadable. Throws {@link StoreError} if a state exists but cannot be loaded completely.
   */
  async load(fallback: (id: string) => Promise<Snapshot | undefined>): Promise<RolloutState> {
    if (!(await this.#names()).includes(STATE)) return NO_STATE;
    const byId = await this.#read(STATE, decodeState);
    if (byId === undefined) throw new StoreError(`cannot read ${this.#folder.pathOf(STATE)}`);
    const ids = new Set<string>();
    mapState(byId, (id) => ids.add(id));
    const snapshots = new Map<string, Snapshot>();
    for (const id of ids) {
      const snapshot = (await this.#read(fileOf(id), decodeSnapshot))?.snapshot ??
        await fallback(id);
      if (snapshot === undefined) throw new StoreError(`cannot read snapshot ${id}`);
      snapshots.set(id, snapshot);
    }
    const state = mapState(byId, (id) => snapshots.get(id)!);
    this.#last = recordOf(state);
    return state;
  }

  /** Resolves once the state is durable. Rejects with {@link StoreError}. */
  save(record: StateRecord, { signal }: SaveOptions): Promise<SaveReport> {
    this.#last = record;
    return this.#folder.runExclusive(async () => {
      try {
        return { written: true, bytes: await this.#save(record, signal) };
      } catch (cause) {
        throw storeError(`cannot save the rollout in ${this.#folder.path}`, cause);
      }
    });
  }

  check(): Promise<boolean> {
    const last = this.#last; // read now: a later save is queued behind this check
    return this.#folder.runExclusive(async () =>
      last === undefined || filesOf(last).isSubsetOf(new Set(await this.#names()))
    );
  }

  async reopen(options: SaveOptions): Promise<void> {
    if (this.#last !== undefined) await this.save(this.#last, options);
  }

  /** Returns the findings about the stored files. */
  findings(): readonly Finding[] {
    return this.#folder.findings.list();
  }

  async #save(record: StateRecord, signal: AbortSignal): Promise<number> {
    const { files, now, mayWrite } = this.#options;
    await mayWrite?.();
    const existing = await this.#names();
    if (!existing.includes(STATE)) await makeFolders(this.#folder.path, files);
    for (const name of existing) if (name.endsWith(".tmp")) await this.#folder.removeQuietly(name);
    let bytes = 0;
    const put = async (name: string, chunks: Iterable<Uint8Array>) => {
      bytes += await this.#folder.write(name, chunks, { signal, mayWrite });
      this.#verified.add(name);
    };
    for (const [id, snapshot] of record.snapshots) {
      if (this.#verified.has(fileOf(id)) && existing.includes(fileOf(id))) continue;
      await put(fileOf(id), encodeSnapshot(snapshot, { sequence: 0, savedAt: now() }));
    }
    await put(STATE, encodeState(record));
    this.#verified = filesOf(record);
    for (const name of existing) {
      if (name.endsWith(".snapshot") && !this.#verified.has(name)) {
        await this.#folder.removeQuietly(name);
      }
    }
    return bytes;
  }

  #read<T>(name: string, decode: (bytes: Uint8Array) => T): Promise<T | undefined> {
    return this.#folder.readOrSetAside(name, async () => {
      const read = decode(await this.#folder.read(name));
      this.#verified.add(name);
      return read;
    });
  }

  async #names(): Promise<string[]> {
    try {
      return await this.#options.files.list(this.#folder.path);
    } catch (error) {
      const { NotFound, NotADirectory } = Deno.errors;
      if (error instanceof NotFound || error instanceof NotADirectory) return [];
      throw error;
    }
  }
}

function fileOf(id: string): string {
  return `${id}.snapshot`;
}

function filesOf({ snapshots }: StateRecord): Set<string> {
  return new Set([STATE, ...snapshots.keys().map(fileOf)]);
}
