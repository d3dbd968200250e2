/**
 * A folder of the store whose files are safe to lose. A file's name stands for its content, and its
 * reader verifies it. So files are written in place and never flushed, which would delay the
 * flushes of other files.
 */
import type { FileSystem } from "./file_system.ts";
import { damaged } from "./sections.ts";
import { StoreFolder } from "./store_folder.ts";

export interface CacheFolderOptions {
  readonly files: FileSystem;
  /** Matches the names of the cache's files. Other files are left alone. */
  readonly names: RegExp;
  /** The limits for all files together. */
  readonly most: { readonly files: number; readonly bytes: number };
  /** Rejects unless this process holds the store's lock. */
  readonly mayWrite: () => Promise<void>;
}

export interface CacheEntry {
  readonly name: string;
  /** A lower bound of the file's size. */
  readonly leastBytes: number;
  /** Returns the file's content, in pieces that each take little time to make. */
  readonly encode: () => Iterable<Uint8Array>;
}

export class CacheFolder {
  readonly #folder: StoreFolder;
  readonly #options: CacheFolderOptions;
  #writing = new AbortController();
  #written = 0;

  constructor(path: string, options: CacheFolderOptions) {
    this.#folder = new StoreFolder(path, { files: options.files, description: "the cache" });
    this.#options = options;
  }

  /** The number of bytes written so far, including those of abandoned files. */
  get written(): number {
    return this.#written;
  }

  /** Returns the names of the files. A folder that cannot be listed has none. */
  async list(): Promise<string[]> {
    const { files, names } = this.#options;
    const all = await files.list(this.#folder.path).catch(() => []);
    return all.filter((name) => names.test(name));
  }

  /** Reads a file. Throws `StoredFileError` if it is too large, or the file system's error. */
  async read(name: string): Promise<Uint8Array> {
    const { files, most } = this.#options;
    const path = this.#folder.pathOf(name);
    if (await files.size(path) > most.bytes) throw damaged("the file is too large");
    return await files.read(path);
  }

  /** Removes a file if it can. */
  remove(name: string): Promise<void> {
    return this.#folder.runExclusive(() => this.#folder.removeQuietly(name));
  }

  /**
   * Replaces the files with the first entries that fit the limits, unless the folder has them all.
   * Throws the error of the file system or of `mayWrite`.
   */
  replace(entries: readonly CacheEntry[]): Promise<void> {
    this.cancel();
    const { signal } = this.#writing = new AbortController();
    const distinct = new Map(entries.map((entry) => [entry.name, entry]));
    const wanted = [...distinct.values()].slice(0, this.#options.most.files);
    return this.#folder.runExclusive(() => this.#replace(wanted, signal));
  }

  /** Ends a running {@link replace} early. */
  cancel(): void {
    this.#writing.abort(null);
  }

  /** Frees the folder's space, also that of a file that is being written. Does not reject. */
  clear(): Promise<void> {
    this.cancel();
    return this.#folder.runExclusive(async () => {
      for (const name of await this.list()) await this.#folder.removeQuietly(name);
    });
  }

  async #replace(entries: readonly CacheEntry[], signal: AbortSignal): Promise<void> {
    const { files, most, mayWrite } = this.#options;
    const present = await this.list();
    const missing = entries.filter(({ name }) => !present.includes(name));
    if (missing.length === 0 || signal.aborted) return;
    await mayWrite();
    await files.makeFolder(this.#folder.path);
    let room = most.bytes;
    for (const name of present) {
      const path = this.#folder.pathOf(name);
      if (entries.some((entry) => entry.name === name)) room -= await files.size(path);
      else await files.remove(path);
    }
    for (const entry of missing) {
      if (entry.leastBytes <= room && !signal.aborted) room -= await this.#put(entry, room, signal);
    }
  }

  /** Returns the file's size, or 0 if it was abandoned. */
  async #put({ name, encode }: CacheEntry, room: number, signal: AbortSignal): Promise<number> {
    let isComplete = false;
    try {
      await using file = await this.#options.files.create(this.#folder.pathOf(name));
      let size = 0;
      for (const piece of encode()) {
        size += piece.length;
        if (size > room || signal.aborted) return 0;
        this.#written += piece.length;
        await file.write(piece);
      }
      isComplete = true;
      return size;
    } finally {
      if (!isComplete) await this.#folder.removeQuietly(name);
    }
  }
}
