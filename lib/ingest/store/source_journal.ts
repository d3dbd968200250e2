/**
 * The file of a source while it is in use: written whole once, then appended to.
 *
 * @module
 */
import type { FileSystem, NewFile } from "../../store/file_system.ts";
import type { StoreFolder } from "../../store/store_folder.ts";
import type { StoredSource } from "../received.ts";
import type { SourceDiff } from "./source_diff.ts";
import { encodeRecord, encodeSource, type SourceTail } from "./source_file.ts";
import { sealOf } from "./source_record.ts";

/** Records grow to half of what they change, but to this at least. Bytes. */
const LEAST_JOURNAL = 64 * 1024;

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

/** A file to append to. Disposing it closes the file, which {@link SourceJournal.open} opens again. */
export class SourceJournal implements AsyncDisposable {
  readonly #files: FileSystem;
  readonly #path: string;
  #file: NewFile | undefined;
  #tail: SourceTail;

  /** Does not open the file. */
  constructor(files: FileSystem, path: string, tail: SourceTail) {
    this.#files = files;
    this.#path = path;
    this.#tail = tail;
  }

  /** Whether the file is open. */
  get isOpen(): boolean {
    return this.#file !== undefined;
  }

  /** Whether this change is worth a record; else the file should be written anew. */
  fits({ size }: SourceDiff): boolean {
    return this.#tail.length + size <= Math.max(LEAST_JOURNAL, this.#tail.base / 2);
  }

  /** Whether what is found under its name is as long as it was left. Throws the file system's error, but for a file that is gone. */
  async isAsLeft(): Promise<boolean> {
    try {
      const { base, length } = this.#tail;
      return await this.#files.size(this.#path) === base + length;
    } catch (error) {
      if (error instanceof Deno.errors.NotFound) return false;
      throw error;
    }
  }

  /** Opens the file; false where it is gone or is not as it was left. Throws the file system's other errors. */
  async open(): Promise<boolean> {
    // Also where it is open: what is appended to a file that was removed nobody finds.
    if (!await this.isAsLeft()) return false;
    this.#file ??= await this.#files.append(this.#path);
    return true;
  }

  /**
   * Appends what turns the set into that of `source`, to an open file; resolves when that is there to
   * stay. Throws the file system's error; then nothing more can be appended.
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
