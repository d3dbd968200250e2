/**
 * `config.state` in a store: the configuration that the store belongs to, and the state of that
 * configuration that must survive a restart. `json_file.ts` has the layout.
 *
 * @module
 */
import { join } from "node:path";
import type { FileSystem } from "./file_system.ts";
import { decodeJsonFile, encodeJsonFile } from "./json_file.ts";
import type { SaveOptions, SaveReport } from "./store.ts";
import { StoreFolder } from "./store_folder.ts";
import type { WatchedStore } from "./store_watch.ts";

/** Name of the file in the store. */
export const CONFIG_RECORD = "config.state";

const NAME = "pinnace-config";
const FORMAT = 1;
const MAX_BYTES = 64 * 1024;

/** The content of the file. */
export interface ConfigRecord {
  /** `--config`, absolute and relative to the store. */
  readonly config: { readonly absolute: string; readonly relative: string };
  /** The default of `instance`. */
  readonly instance: string;
  /** The stored snapshot may lack files that were broken from the first start. */
  readonly incomplete: boolean;
  /** The store is a copy or lost its newest snapshot, and no load without errors has updated it yet. */
  readonly outdated: boolean;
  /** The guard is holding a change of the configuration. */
  readonly held: boolean;
  /** Hashes of the last load without errors: of the main files, all files, and what was then published. */
  readonly loaded?: { readonly main: string; readonly all: string; readonly published: string };
}

/** A record as it was read. */
export interface StoredConfigRecord extends ConfigRecord {
  /** The file is not the one that was written: the store was copied or restored. */
  readonly copied: boolean;
}

/** The record of the store at `place`, if any. Throws `StoredFileError` or the file system's error. */
export async function readConfigRecord(
  place: string,
  files: FileSystem,
): Promise<StoredConfigRecord | undefined> {
  try {
    const path = join(place, CONFIG_RECORD);
    const bytes = await files.read(path, MAX_BYTES);
    const { file, ...record } = decodeJsonFile<ConfigRecord & { file: string }>(
      NAME,
      FORMAT,
      bytes,
    );
    return { ...record, copied: file !== identityOf(path) };
  } catch (error) {
    const { NotFound, NotADirectory } = Deno.errors;
    if (error instanceof NotFound || error instanceof NotADirectory) return undefined;
    throw error;
  }
}

/** Writes the record, and again if the file disappears. */
export class ConfigRecordStore implements WatchedStore {
  readonly #folder: StoreFolder;
  readonly #files: FileSystem;
  readonly #mayWrite: () => Promise<void>;
  #last: string | undefined;

  /** `mayWrite` rejects unless this process holds the store's lock. */
  constructor(readonly place: string, files: FileSystem, mayWrite: () => Promise<void>) {
    this.#folder = new StoreFolder(place, { files, what: CONFIG_RECORD });
    this.#files = files;
    this.#mayWrite = mayWrite;
  }

  /** `id` is the record as JSON. Resolves when it is durable; throws the file system's error. */
  save({ id }: { readonly id: string }, { signal }: SaveOptions): Promise<SaveReport> {
    this.#last = id;
    const mayWrite = this.#mayWrite;
    return this.#folder.inTurn(async () => {
      await mayWrite();
      await this.#folder.removeQuietly(`${CONFIG_RECORD}.tmp`);
      const pieces = encode(id, this.#folder.at(`${CONFIG_RECORD}.tmp`));
      const bytes = await this.#folder.write(CONFIG_RECORD, pieces, { signal, mayWrite });
      return { written: true, bytes };
    });
  }

  check(): Promise<boolean> {
    const last = this.#last;
    return this.#folder.inTurn(async () =>
      last === undefined || (await this.#files.list(this.place)).includes(CONFIG_RECORD)
    );
  }

  async reopen(options: SaveOptions): Promise<void> {
    if (this.#last !== undefined) await this.save({ id: this.#last }, options);
  }
}

/** A generator, because the file at `path` exists only once its content is asked for. */
function* encode(json: string, path: string): Generator<Uint8Array, void, void> {
  yield* encodeJsonFile(
    NAME,
    FORMAT,
    JSON.stringify({ ...JSON.parse(json), file: identityOf(path) }),
  );
}

/** Survives renames and remounts, but not a copy. */
function identityOf(path: string): string {
  const { ino, birthtime } = Deno.statSync(path);
  return `${ino} ${birthtime?.getTime()}`;
}
