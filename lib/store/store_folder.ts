/**
 * A folder of stored files, as both stores keep them: what is read of one, and what becomes of a file
 * that gives nothing.
 *
 * @module
 */
import { Buffer } from "node:buffer";
import { join } from "node:path";
import { errorMessage } from "../base/error_message.ts";
import type { Finding } from "../model/finding.ts";
import type { FileSystem } from "./file_system.ts";
import { StoredFileError } from "./sections.ts";
import { StoreFindings } from "./store_findings.ts";

/** Damaged files kept for a person to look at. */
const KEEP_DAMAGED = 5;

/** Largest file that is read. Bytes. */
const MAX_FILE = 1024 ** 3;

/** What is written in one call at least: each is a trip to another thread. Bytes. */
const WRITE = 64 * 1024;

/** What a {@link StoreFolder} is made of. */
export interface StoreFolderOptions {
  readonly files: FileSystem;
  /** What is in a file, for people: `the snapshot`. */
  readonly what: string;
  /** Whether the file of this name was set aside. Default: none was. */
  readonly isAside?: (name: string) => boolean;
  /** What comes of it that a file was set aside, for people. */
  readonly afterwards?: string;
  /** Told the name of a file of a newer release. */
  readonly onNewer?: (name: string) => void;
  /** Told of each finding as it is made. Must not throw. */
  readonly onFinding?: ((finding: Finding) => void) | undefined;
}

export interface WriteOptions {
  readonly signal?: AbortSignal;
  /** Called before the rename. A rejection cancels the write. */
  readonly mayWrite?: (() => Promise<void>) | undefined;
  /** Name of the temporary file, which must not exist. Default: `<name>.tmp`. */
  readonly temporary?: string;
}

/** Writes, reads, sets aside and removes the files of one folder. Problems become findings. */
export class StoreFolder {
  /** Where it is. */
  readonly path: string;
  readonly findings: StoreFindings;
  readonly #options: StoreFolderOptions;
  /** Resolves when nobody changes the folder. */
  #turn: Promise<unknown> = Promise.resolve();

  constructor(path: string, options: StoreFolderOptions) {
    this.path = path;
    this.findings = new StoreFindings(options.onFinding);
    this.#options = options;
  }

  /** The path of a file. */
  at(name: string): string {
    return join(this.path, name);
  }

  /** One after the other: a folder is not taken stock of while it changes. */
  inTurn<T>(work: () => Promise<T>): Promise<T> {
    const mine = this.#turn.then(work);
    this.#turn = mine.catch(() => {});
    return mine;
  }

  /**
   * Writes a file atomically and durably: {@link put}, then an fsync of the folder. After a failure
   * the file is unchanged, unless only that last fsync failed.
   */
  async write(name: string, pieces: Iterable<Uint8Array>, options?: WriteOptions): Promise<number> {
    const bytes = await this.put(name, pieces, options);
    await this.#options.files.syncFolder(this.path);
    return bytes;
  }

  /**
   * Writes a temporary file with mode 0600, fsyncs it and renames it. Returns its length in bytes.
   * The caller must fsync the folder. Throws the error of the file system or of `mayWrite`, or the
   * signal's reason.
   */
  async put(
    name: string,
    pieces: Iterable<Uint8Array>,
    { signal, mayWrite, temporary = `${name}.tmp` }: WriteOptions = {},
  ): Promise<number> {
    const { files } = this.#options;
    let bytes = 0;
    try {
      {
        await using file = await files.create(this.at(temporary));
        for (const piece of gathered(pieces)) {
          signal?.throwIfAborted();
          bytes += piece.length;
          await file.write(piece);
        }
        await file.sync();
      }
      signal?.throwIfAborted();
      await mayWrite?.();
      await files.rename(this.at(temporary), this.at(name));
      return bytes;
    } catch (error) {
      await this.removeQuietly(temporary);
      throw error;
    }
  }

  /** Adds a warning about a file. */
  warn(rule: string, name: string, message: string, hint?: string): void {
    this.findings.warn(rule, this.at(name), message, hint);
  }

  /** All bytes of a file. Throws {@link StoredFileError} for one that is larger than any, or the file system's error. */
  async read(name: string): Promise<Uint8Array> {
    const { files, what } = this.#options;
    const size = await files.size(this.at(name));
    if (size > MAX_FILE) {
      throw new StoredFileError("damaged", `it has ${size} bytes, more than ${what} may have`);
    }
    return await files.read(this.at(name));
  }

  /** What `read` makes of a file; undefined, with a finding, where it makes nothing of it. A damaged one is set aside. */
  async readOrSetAside<T>(name: string, read: () => Promise<T>): Promise<T | undefined> {
    const { what, onNewer } = this.#options;
    try {
      return await read();
    } catch (error) {
      if (!(error instanceof StoredFileError)) {
        // An error of the disk is no proof against the file: it may be readable the next time.
        this.warn("store/unreadable", name, `${what} cannot be read: ${errorMessage(error)}`);
      } else if (error.reason === "newer") {
        onNewer?.(name);
        this.warn("store/newer", name, `${what} is not used: ${error.message}`);
      } else {
        const hint = await this.#setAside(name);
        this.warn("store/damaged", name, `${what} is damaged: ${error.message}`, hint);
      }
      return undefined;
    }
  }

  /** Sets a file aside, of those set aside before only the last names stay. Says what came of it. */
  async #setAside(name: string): Promise<string> {
    const { files, isAside, afterwards } = this.#options;
    const aside = `${name}.damaged`;
    try {
      await files.rename(this.at(name), this.at(aside));
      const names = (await files.list(this.path)).toSorted();
      const old = names.filter((one) => one !== aside && isAside?.(one));
      for (const one of old.slice(0, -(KEEP_DAMAGED - 1))) await this.removeQuietly(one);
      return `kept as ${aside}${afterwards === undefined ? "" : `; ${afterwards}`}`;
    } catch (error) {
      return `it stays where it is: ${errorMessage(error)}`;
    }
  }

  /** Removes a file that is of no use; one that stays does no harm, and is tried again at the next start. */
  async removeQuietly(name: string): Promise<void> {
    try {
      await this.#options.files.remove(this.at(name));
    } catch (error) {
      if (error instanceof Deno.errors.NotFound) return;
      this.warn("store/leftover", name, `the file cannot be removed: ${errorMessage(error)}`);
    }
  }
}

/** The same bytes in few pieces. */
function* gathered(pieces: Iterable<Uint8Array>): Generator<Uint8Array, void, void> {
  let small: Uint8Array[] = [];
  let length = 0;
  for (const piece of pieces) {
    small.push(piece);
    if ((length += piece.length) < WRITE) continue;
    yield small.length === 1 ? piece : Buffer.concat(small);
    [small, length] = [[], 0];
  }
  if (length > 0) yield Buffer.concat(small);
}
