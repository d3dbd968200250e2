/**
 * Adds a timeout to file operations. While a timed-out call is still pending, all other calls fail
 * immediately, so that they do not pile up on an unresponsive disk.
 *
 * @module
 */
import type { FileSystem, NewFile } from "./file_system.ts";

/**
 * Default timeout per call, in milliseconds. Long enough to read the largest file from a slow disk.
 */
export const ANSWER_WITHIN = 30_000;

export interface TimedLayerOptions {
  /** Resolves after `ms` milliseconds, or as soon as the signal is aborted. */
  readonly sleep: (ms: number, signal: AbortSignal) => Promise<void>;
  /** Timeout in milliseconds. Default: {@link DEFAULT_TIMEOUT}. */
  readonly within?: number;
}

/**
 * Wraps a {@link FileSystem}. A slow call rejects with `Deno.errors.TimedOut`, but may still take
 * effect.
 */
export class TimeoutFileSystem implements FileSystem {
  readonly #files: FileSystem;
  readonly #options: Required<TimedLayerOptions>;
  /** Number of timed-out calls that are still pending. */
  #hanging = 0;

  constructor(files: FileSystem, { sleep, within = ANSWER_WITHIN }: TimedLayerOptions) {
    this.#files = files;
    this.#options = { sleep, within };
  }

  makeFolder(path: string): Promise<boolean> {
    return this.inTime(path, () => this.#files.makeFolder(path));
  }

  create(path: string): Promise<NewFile> {
    return this.#open(path, () => this.#files.create(path));
  }

  append(path: string): Promise<NewFile> {
    return this.#open(path, () => this.#files.append(path));
  }

  read(path: string, limit?: number): Promise<Uint8Array> {
    return this.inTime(path, () => this.#files.read(path, limit));
  }

  size(path: string): Promise<number> {
    return this.inTime(path, () => this.#files.size(path));
  }

  rename(from: string, to: string): Promise<void> {
    return this.inTime(to, () => this.#files.rename(from, to));
  }

  remove(path: string): Promise<void> {
    return this.inTime(path, () => this.#files.remove(path));
  }

  list(folder: string): Promise<string[]> {
    return this.inTime(folder, () => this.#files.list(folder));
  }

  syncFolder(folder: string): Promise<void> {
    return this.inTime(folder, () => this.#files.syncFolder(folder));
  }

  /**
   * Returns the result of `call`. Rejects with its error, or with `Deno.errors.TimedOut`. A result
   * that arrives after the timeout is passed to `late` for cleanup.
   */
  async inTime<T>(
    path: string,
    call: () => Promise<T>,
    late: (value: T) => unknown = () => {},
  ): Promise<T> {
    const { sleep, within } = this.#options;
    if (this.#hanging > 0) throw new Deno.errors.TimedOut(`${path}: the disk is not responding`);
    const running = call();
    const done = new AbortController();
    const answered = running.then((value) => ({ value }));
    const tooLong = sleep(within, done.signal).then(() => undefined);
    try {
      const first = await Promise.race([answered, tooLong]);
      if (first !== undefined) return first.value;
    } finally {
      done.abort();
    }
    answered.catch(() => {});
    this.#hanging++;
    running.then(late).catch(() => {}).finally(() => this.#hanging--);
    throw new Deno.errors.TimedOut(`${path}: the disk did not respond within ${within / 1000} s`);
  }

  async #open(path: string, open: () => Promise<NewFile>): Promise<NewFile> {
    const file = await this.inTime(path, open, (late) => late[Symbol.asyncDispose]());
    return {
      write: (bytes) => this.inTime(path, () => file.write(bytes)),
      sync: () => this.inTime(path, () => file.sync()),
      // Closing does not block, so it needs no timeout.
      [Symbol.asyncDispose]: () => file[Symbol.asyncDispose](),
    };
  }
}
