/**
 * A disk that need not be waited for: what takes too long fails, and as long as it has not come to an
 * end everything else fails at once, so that no more and more calls hang on a disk that is gone.
 *
 * @module
 */
import type { FileSystem, NewFile } from "./file_system.ts";

/** How long one call may take: reading the largest file from a slow disk takes less. Milliseconds. */
export const ANSWER_WITHIN = 30_000;

/** What a {@link TimeoutFileSystem} works with. */
export interface TimedLayerOptions {
  /** Resolves after `ms` milliseconds, or at once when the signal is aborted. */
  readonly sleep: (ms: number, signal: AbortSignal) => Promise<void>;
  /** Milliseconds; default {@link ANSWER_WITHIN}. */
  readonly within?: number;
}

/** A {@link FileSystem} over another. What takes too long is rejected with `Deno.errors.TimedOut`; it may still happen. */
export class TimeoutFileSystem implements FileSystem {
  readonly #files: FileSystem;
  readonly #options: Required<TimedLayerOptions>;
  /** Calls that took too long and have not ended. */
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
   * What `call` gives, if it does so in time. `late` is handed what it gives too late, to be closed.
   * Rejects with what `call` does, or with `Deno.errors.TimedOut`.
   */
  async inTime<T>(
    path: string,
    call: () => Promise<T>,
    late: (value: T) => unknown = () => {},
  ): Promise<T> {
    const { sleep, within } = this.#options;
    if (this.#hanging > 0) throw new Deno.errors.TimedOut(`${path}: the disk does not answer`);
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
    throw new Deno.errors.TimedOut(`${path}: the disk has not answered for ${within / 1000} s`);
  }

  async #open(path: string, open: () => Promise<NewFile>): Promise<NewFile> {
    const file = await this.inTime(path, open, (late) => late[Symbol.asyncDispose]());
    return {
      write: (bytes) => this.inTime(path, () => file.write(bytes)),
      sync: () => this.inTime(path, () => file.sync()),
      // Closing waits for nothing.
      [Symbol.asyncDispose]: () => file[Symbol.asyncDispose](),
    };
  }
}
