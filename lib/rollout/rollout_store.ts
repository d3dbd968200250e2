/**
 * Where a rollout is kept: `rollout/state`, and beside it `<id>.snapshot` for each snapshot that it
 * names. They are copies, since the history is pruned, and what a wave passes around parked content was
 * never in it. Snapshots are on the disk before the state that names them, and go only after it.
 *
 * @module
 */
import { join } from "node:path";
import type { Finding } from "../model/finding.ts";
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

/** Options of {@link RolloutStore}. */
export interface RolloutStoreOptions {
  readonly files: FileSystem;
  /** Milliseconds since the epoch. */
  readonly now: () => number;
  /** Asked before anything is written; rejects where the store is not ours. */
  readonly mayWrite?: () => Promise<void>;
  /** Told of each finding as it is made. Must not throw. */
  readonly onFinding?: (finding: Finding) => void;
}

/** Keeps the state of a rollout. Makes no file before the first save. */
export class RolloutStore implements WatchedStore {
  readonly #folder: StoreFolder;
  readonly #options: RolloutStoreOptions;
  /** What has to be here. */
  #last: StateRecord | undefined;
  /** Names of files that were verified or written by us. */
  #sound = new Set<string>();

  /** `place`: the store's folder. */
  constructor(place: string, options: RolloutStoreOptions) {
    this.#options = options;
    this.#folder = new StoreFolder(join(place, "rollout"), {
      ...options,
      what: "a file of the rollout",
      isAside: (name) => name.endsWith(".damaged"),
    });
  }

  /**
   * The state that was saved last. `spare` is asked for a snapshot whose copy gives nothing. Throws
   * {@link StoreError} where there is a state that cannot be had whole.
   */
  async load(spare: (id: string) => Promise<Snapshot | undefined>): Promise<RolloutState> {
    if (!(await this.#names()).includes(STATE)) return NO_STATE;
    const named = await this.#read(STATE, decodeState);
    if (named === undefined) throw new StoreError(`${this.#folder.at(STATE)} cannot be read`);
    const ids = new Set<string>();
    mapState(named, (id) => ids.add(id));
    const snapshots = new Map<string, Snapshot>();
    for (const id of ids) {
      const snapshot = (await this.#read(fileOf(id), decodeSnapshot))?.snapshot ?? await spare(id);
      if (snapshot === undefined) throw new StoreError(`its snapshot ${id} cannot be read`);
      snapshots.set(id, snapshot);
    }
    const state = mapState(named, (id) => snapshots.get(id)!);
    this.#last = recordOf(state);
    return state;
  }

  /** Resolves when the state will be there after a loss of power. Throws {@link StoreError}. */
  save(record: StateRecord, { signal }: SaveOptions): Promise<SaveReport> {
    this.#last = record;
    return this.#folder.inTurn(async () => {
      try {
        return { written: true, bytes: await this.#save(record, signal) };
      } catch (cause) {
        throw storeError(`the rollout cannot be saved in ${this.#folder.path}`, cause);
      }
    });
  }

  check(): Promise<boolean> {
    const last = this.#last; // a save that comes later has its turn later
    return this.#folder.inTurn(async () =>
      last === undefined || filesOf(last).isSubsetOf(new Set(await this.#names()))
    );
  }

  async reopen(options: SaveOptions): Promise<void> {
    if (this.#last !== undefined) await this.save(this.#last, options);
  }

  /** What a person should know of its files. */
  findings(): readonly Finding[] {
    return this.#folder.findings.list();
  }

  async #save(record: StateRecord, signal: AbortSignal): Promise<number> {
    const { files, now, mayWrite } = this.#options;
    await mayWrite?.();
    const there = await this.#names();
    if (!there.includes(STATE)) await makeFolders(this.#folder.path, files);
    for (const name of there) if (name.endsWith(".tmp")) await this.#folder.removeQuietly(name);
    let bytes = 0;
    const put = async (name: string, pieces: Iterable<Uint8Array>) => {
      bytes += await this.#folder.write(name, pieces, { signal, mayWrite });
      this.#sound.add(name);
    };
    for (const [id, snapshot] of record.snapshots) {
      if (this.#sound.has(fileOf(id)) && there.includes(fileOf(id))) continue;
      await put(fileOf(id), encodeSnapshot(snapshot, { sequence: 0, savedAt: now() }));
    }
    await put(STATE, encodeState(record));
    this.#sound = filesOf(record);
    for (const name of there) {
      if (name.endsWith(".snapshot") && !this.#sound.has(name)) {
        await this.#folder.removeQuietly(name);
      }
    }
    return bytes;
  }

  #read<T>(name: string, decode: (bytes: Uint8Array) => T): Promise<T | undefined> {
    return this.#folder.readOrSetAside(name, async () => {
      const read = decode(await this.#folder.read(name));
      this.#sound.add(name);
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
