/**
 * The store's `config.state` file. It records which configuration the store belongs to, and the
 * state of that configuration that must survive a restart. See `json_file.ts` for the layout.
 */
import { join } from "node:path";
import type { FileSystem } from "./file_system.ts";
import { decodeJsonFile, encodeJsonFile } from "./json_file.ts";
import type { SaveOptions, SaveReport } from "./store.ts";
import { StoreFolder } from "./store_folder.ts";
import type { WatchedStore } from "./store_watch.ts";

export const CONFIG_RECORD = "config.state";

const NAME = "pinnace-config";
const FORMAT = 1;
const MAX_BYTES = 64 * 1024;

/** The content of `config.state`. */
export interface ConfigRecord {
  /** The `--config` path, both absolute and relative to the store. */
  readonly config: { readonly absolute: string; readonly relative: string };
  /** The default value of the `instance` setting. */
  readonly instance: string;
  /** Whether the stored snapshot may lack files that have been broken since the first start. */
  readonly incomplete: boolean;
  /** Whether the store is a copy or lost its newest snapshot, with no error-free load since. */
  readonly outdated: boolean;
  /** Whether the guard is holding a configuration change. */
  readonly held: boolean;
  /** The namespaces that Kubernetes sinks have written to, most recent first. */
  readonly namespaces?: readonly string[];
  /** The instance name that the server of each `xds://` source last gave. */
  readonly servers?: Readonly<Record<string, string>>;
  /**
   * Whether the last process kept `files.state` up to date. Releases up to 0.6.0 drop this field,
   * and leave that file as it is.
   */
  readonly keepsEndings?: boolean;
  readonly loaded?: CleanLoad;
}

/** The last error-free load. Every release replaces it as a whole. */
interface CleanLoad {
  /** The hashes of the main files, of all files and of the published result. */
  readonly main: string;
  readonly all: string;
  readonly published: string;
  /** The version of Pinnace. Absent up to 0.3.0. */
  readonly release?: string;
  /** The environment variables that it read. Absent if the next start must load at once. */
  readonly variables?: { readonly names: readonly string[]; readonly checksum: string };
}

export interface StoredConfigRecord extends ConfigRecord {
  /** Whether the file's identity changed since writing, so the store was copied or restored. */
  readonly copied: boolean;
}

/** Reads the store's record at `place`, if any. Throws `StoredFileError` or a file system error. */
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

/** Writes the record, and rewrites it if the file disappears. */
export class ConfigRecordStore implements WatchedStore {
  readonly #folder: StoreFolder;
  readonly #files: FileSystem;
  readonly #mayWrite: () => Promise<void>;
  #last: string | undefined;

  /** `mayWrite` rejects unless this process holds the store's lock. */
  constructor(readonly place: string, files: FileSystem, mayWrite: () => Promise<void>) {
    this.#folder = new StoreFolder(place, { files, description: CONFIG_RECORD });
    this.#files = files;
    this.#mayWrite = mayWrite;
  }

  /** Durably saves the record that `id` holds as JSON. Rejects with the file system's error. */
  save({ id }: { readonly id: string }, { signal }: SaveOptions): Promise<SaveReport> {
    this.#last = id;
    const mayWrite = this.#mayWrite;
    return this.#folder.runExclusive(async () => {
      await mayWrite();
      await this.#folder.removeQuietly(`${CONFIG_RECORD}.tmp`);
      const pieces = encode(id, this.#folder.pathOf(`${CONFIG_RECORD}.tmp`));
      const bytes = await this.#folder.write(CONFIG_RECORD, pieces, { signal, mayWrite });
      return { written: true, bytes };
    });
  }

  check(): Promise<boolean> {
    const last = this.#last;
    return this.#folder.runExclusive(async () =>
      last === undefined || (await this.#files.list(this.place)).includes(CONFIG_RECORD)
    );
  }

  async reopen(options: SaveOptions): Promise<void> {
    if (this.#last !== undefined) await this.save({ id: this.#last }, options);
  }
}

/** Encodes the record lazily, because the file at `path` exists only once writing has started. */
function* encode(json: string, path: string): Generator<Uint8Array, void, void> {
  yield* encodeJsonFile(
    NAME,
    FORMAT,
    JSON.stringify({ ...JSON.parse(json), file: identityOf(path) }),
  );
}

/** Returns a file identity that survives renames and remounts, but not a copy. */
function identityOf(path: string): string {
  const { ino, birthtime } = Deno.statSync(path);
  return `${ino} ${birthtime?.getTime()}`;
}
