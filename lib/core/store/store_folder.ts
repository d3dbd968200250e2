/** Shared file handling: atomic writes, size-limited reads, and setting aside damaged files. */
import { Buffer } from "node:buffer";
import { join } from "node:path";
import { errorMessage } from "../../base/util/error_message.ts";
import type { Finding } from "../../base/model/finding.ts";
import type { FileSystem } from "./file_system.ts";
import { StoredFileError } from "./sections.ts";

/** Number of damaged files kept for inspection. */
const KEEP_DAMAGED = 5;

/** Largest file that is read, in bytes. */
const MAX_FILE_BYTES = 1024 ** 3;

/** Minimum number of bytes per write call, because each call is a round trip to another thread. */
const MIN_WRITE_BYTES = 64 * 1024;

export interface StoreFolderOptions {
  readonly files: FileSystem;
  /** Names a file's content in messages, such as `the snapshot`. */
  readonly description: string;
  /** Returns whether a name is that of a damaged file that was set aside. Default: always false. */
  readonly isSetAside?: (name: string) => boolean;
  /** Describes the consequence of setting a file aside. Appended to the finding's hint. */
  readonly damagedHint?: string;
  /** Called with the name of each file that a newer release wrote. */
  readonly onNewer?: (name: string) => void;
  /** Called for each new finding. Must not throw. */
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
  readonly path: string;
  readonly findings: StoreFindings;
  readonly #options: StoreFolderOptions;
  /** Resolves when all queued operations have finished. */
  #queue: Promise<unknown> = Promise.resolve();

  constructor(path: string, options: StoreFolderOptions) {
    this.path = path;
    this.findings = new StoreFindings(options.onFinding);
    this.#options = options;
  }

  /** Returns the path of a file in the folder. */
  pathOf(name: string): string {
    return join(this.path, name);
  }

  /** Runs `work` after all earlier calls have finished, so that a scan never overlaps a change. */
  runExclusive<T>(work: () => Promise<T>): Promise<T> {
    const result = this.#queue.then(work);
    this.#queue = result.catch(() => {});
    return result;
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
        await using file = await files.create(this.pathOf(temporary));
        for (const piece of coalesce(pieces)) {
          signal?.throwIfAborted();
          bytes += piece.length;
          await file.write(piece);
        }
        await file.sync();
      }
      signal?.throwIfAborted();
      await mayWrite?.();
      await files.rename(this.pathOf(temporary), this.pathOf(name));
      return bytes;
    } catch (error) {
      await this.removeQuietly(temporary);
      throw error;
    }
  }

  /** Adds a warning about a file. */
  warn(rule: string, name: string, message: string, hint?: string): void {
    this.findings.warn(rule, this.pathOf(name), message, hint);
  }

  /** Reads a file. Throws {@link StoredFileError} if it is too large, or a file system error. */
  async read(name: string): Promise<Uint8Array> {
    const { files, description } = this.#options;
    const size = await files.size(this.pathOf(name));
    if (size > MAX_FILE_BYTES) {
      throw new StoredFileError(
        "damaged",
        `the file has ${size} bytes, which exceeds the limit for ${description}`,
      );
    }
    return await files.read(this.pathOf(name));
  }

  /**
   * Returns the result of `read`. If it fails, reports a finding and returns undefined. A damaged
   * file is also set aside.
   */
  async readOrSetAside<T>(name: string, read: () => Promise<T>): Promise<T | undefined> {
    const { description, onNewer } = this.#options;
    try {
      return await read();
    } catch (error) {
      if (!(error instanceof StoredFileError)) {
        // An I/O error may be transient, so the file stays in place.
        this.warn("store/unreadable", name, `cannot read ${description}: ${errorMessage(error)}`);
      } else if (error.reason === "newer") {
        onNewer?.(name);
        this.warn("store/newer", name, `ignoring ${description}: ${error.message}`);
      } else {
        const hint = await this.#setAside(name);
        this.warn("store/damaged", name, `${description} is damaged: ${error.message}`, hint);
      }
      return undefined;
    }
  }

  /**
   * Renames a file to `<name>.damaged` and prunes earlier damaged files, keeping those that sort
   * last. Returns a hint that describes the outcome.
   */
  async #setAside(name: string): Promise<string> {
    const { files, isSetAside, damagedHint } = this.#options;
    const aside = `${name}.damaged`;
    try {
      await files.rename(this.pathOf(name), this.pathOf(aside));
      const names = (await files.list(this.path)).toSorted();
      const old = names.filter((one) => one !== aside && isSetAside?.(one));
      for (const one of old.slice(0, -(KEEP_DAMAGED - 1))) await this.removeQuietly(one);
      return `kept as ${aside}${damagedHint === undefined ? "" : `; ${damagedHint}`}`;
    } catch (error) {
      return `cannot set the file aside: ${errorMessage(error)}`;
    }
  }

  /**
   * Removes an unneeded file. A failure only causes a warning: the file is harmless, and the next
   * start tries again.
   */
  async removeQuietly(name: string): Promise<void> {
    try {
      await this.#options.files.remove(this.pathOf(name));
    } catch (error) {
      if (error instanceof Deno.errors.NotFound) return;
      this.warn("store/leftover", name, `cannot remove the file: ${errorMessage(error)}`);
    }
  }
}

/** Merges small chunks into larger ones. */
function* coalesce(pieces: Iterable<Uint8Array>): Generator<Uint8Array, void, void> {
  let small: Uint8Array[] = [];
  let length = 0;
  for (const piece of pieces) {
    small.push(piece);
    if ((length += piece.length) < MIN_WRITE_BYTES) continue;
    yield small.length === 1 ? piece : Buffer.concat(small);
    [small, length] = [[], 0];
  }
  if (length > 0) yield Buffer.concat(small);
}

const MAX_FINDINGS = 20;

/** Keeps the latest findings and passes each new one to a callback. */
class StoreFindings {
  readonly #onFinding: ((finding: Finding) => void) | undefined;
  readonly #findings: Finding[] = [];

  /** `onFinding` must not throw. */
  constructor(onFinding?: (finding: Finding) => void) {
    this.#onFinding = onFinding;
  }

  /** Returns the latest 20 findings, oldest first. */
  list(): readonly Finding[] {
    return [...this.#findings];
  }

  report(finding: Finding): void {
    this.#findings.push(finding);
    if (this.#findings.length > MAX_FINDINGS) this.#findings.shift();
    this.#onFinding?.(finding);
  }

  /** Adds a warning about a file. */
  warn(rule: string, file: string, message: string, hint?: string): void {
    const optionalHint = hint === undefined ? {} : { hint };
    this.report({ severity: "warning", rule, message, ...optionalHint, position: { file } });
  }
}
