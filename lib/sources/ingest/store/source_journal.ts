/**
 * Rewriting a source's file for every push would be slow if the source has many objects. The
 * journal writes the file in full once, and then appends each change as a record, until the records
 * are too large.
 */
import type { FileSystem, WritableFile } from "../../../core/store/file_system.ts";
import type { StoreFolder } from "../../../core/store/store_folder.ts";
import type { StoredSource } from "../received.ts";
import type { SourceDiff } from "./source_diff.ts";
import { encodeRecord, encodeSource, type SourceTail } from "./source_file.ts";
import { sealOf } from "./source_record.ts";

/** The journal may grow to half the size of the base set, or to this many bytes if that is more. */
const MIN_JOURNAL_BYTES = 64 * 1024;

/** Writes the whole file of a source and returns its tail. Throws as `StoreFolder.write` does. */
export async function writeSourceFile(
  folder: StoreFolder,
  name: string,
  source: StoredSource,
): Promise<SourceTail> {
  let last: Uint8Array = new Uint8Array();
  function* pieces() {
    for (last of encodeSource(source)) yield last;
  }
  const base = await folder.write(name, pieces());
  const checksum = new Uint8Array(last); // the file ends with its checksum
  return { base, length: 0, checksum, seal: sealOf(checksum) };
}

/** Appends records to a source file. Disposal closes it; {@link SourceJournal.open} reopens it. */
export class SourceJournal implements AsyncDisposable {
  readonly #files: FileSystem;
  readonly #path: string;
  #file: WritableFile | undefined;
  #tail: SourceTail;

  /** Does not open the file. */
  constructor(files: FileSystem, path: string, tail: SourceTail) {
    this.#files = files;
    this.#path = path;
    this.#tail = tail;
  }

  get isOpen(): boolean {
    return this.#file !== undefined;
  }

  /** Returns whether the diff fits in the journal. If not, the file should be rewritten. */
  fits({ size }: SourceDiff): boolean {
    return this.#tail.length + size <= Math.max(MIN_JOURNAL_BYTES, this.#tail.base / 2);
  }

  /** Whether the file exists with the expected size. Throws file system errors except NotFound. */
  async isIntact(): Promise<boolean> {
    try {
      const { base, length } = this.#tail;
      return await this.#files.size(this.#path) === base + length;
    } catch (error) {
      if (error instanceof Deno.errors.NotFound) return false;
      throw error;
    }
  }

  /** Opens the file. Returns false if it is missing or resized. Throws other file system errors. */
  async open(): Promise<boolean> {
    // Check even if the file is open, because data appended to a deleted file is lost.
    if (!await this.isIntact()) return false;
    this.#file ??= await this.#files.append(this.#path);
    return true;
  }

  /**
   * Appends the diff that produces `source`. The file must be open. Resolves once the record is
   * durable. Throws the file system's error, after which the journal must not be appended to.
   */
  async append(source: StoredSource, diff: SourceDiff): Promise<void> {
    const { base, length, checksum: before, seal } = this.#tail;
    const file = this.#file!;
    const { bytes, checksum } = encodeRecord(source, diff, before);
    await file.write(bytes);
    await file.sync();
    await file.write(seal);
    this.#tail = { base, length: length + bytes.length + seal.length, checksum, seal };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    const file = this.#file;
    this.#file = undefined;
    await file?.[Symbol.asyncDispose]();
  }
}
