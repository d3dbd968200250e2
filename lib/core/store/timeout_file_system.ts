/**
 * Adds a timeout to file operations. While a timed-out call is still pending, all other calls fail
 * immediately, so that they do not pile up on an unresponsive disk.
 */
import type { FileSystem, WritableFile } from "./file_system.ts";

/** Default timeout per call, in milliseconds. Enough to read the largest file from a slow disk. */
const DEFAULT_TIMEOUT = 30_000;
/** Time for unfinished writes at disposal, and how often they are polled. In milliseconds. */
const CLOSE_TIMEOUT = 800;
const CLOSE_POLL = 20;

export interface TimeoutFileSystemOptions {
  /** Resolves after `ms` milliseconds, or as soon as the signal is aborted. */
  readonly sleep: (ms: number, signal: AbortSignal) => Promise<void>;
  /** Timeout in milliseconds. Default: {@link DEFAULT_TIMEOUT}. */
  readonly within?: number;
}

/** Rejects a slow file system call with `Deno.errors.TimedOut`. It may still take effect. */
export class TimeoutFileSystem implements FileSystem, AsyncDisposable {
  readonly #files: FileSystem;
  readonly #options: Required<TimeoutFileSystemOptions>;
  /** Number of timed-out calls that are still pending. */
  #hanging = 0;
  #running = 0;
  #isClosed = false;

  constructor(files: FileSystem, { sleep, within = DEFAULT_TIMEOUT }: TimeoutFileSystemOptions) {
    this.#files = files;
    this.#options = { sleep, within };
  }

  makeFolder(path: string): Promise<boolean> {
    return this.withTimeout(path, () => this.#files.makeFolder(path));
  }

  create(path: string): Promise<WritableFile> {
    return this.#open(path, () => this.#files.create(path));
  }

  append(path: string): Promise<WritableFile> {
    return this.#open(path, () => this.#files.append(path));
  }

  read(path: string, limit?: number): Promise<Uint8Array> {
    return this.withTimeout(path, () => this.#files.read(path, limit));
  }

  size(path: string): Promise<number> {
    return this.withTimeout(path, () => this.#files.size(path));
  }

  rename(from: string, to: string): Promise<void> {
    return this.withTimeout(to, () => this.#files.rename(from, to));
  }

  remove(path: string): Promise<void> {
    return this.withTimeout(path, () => this.#files.remove(path));
  }

  list(folder: string): Promise<string[]> {
    return this.withTimeout(folder, () => this.#files.list(folder));
  }

  syncFolder(folder: string): Promise<void> {
    return this.withTimeout(folder, () => this.#files.syncFolder(folder));
  }

  /**
   * Returns the result of `call`. Rejects with its error, or with `Deno.errors.TimedOut`. A result
   * that arrives after the timeout is passed to `late` for cleanup.
   */
  async withTimeout<T>(
    path: string,
    call: () => Promise<T>,
    late: (value: T) => unknown = () => {},
  ): Promise<T> {
    const { sleep, within } = this.#options;
    if (this.#isClosed) throw new Deno.errors.Interrupted(`${path}: the store is closed`);
    if (this.#hanging > 0) throw new Deno.errors.TimedOut(`${path}: the disk is not responding`);
    const running = call();
    const done = new AbortController();
    const result = running.then((value) => ({ value }));
    const timedOut = sleep(within, done.signal).then(() => undefined);
    this.#running++;
    try {
      const first = await Promise.race([result, timedOut]);
      if (first !== undefined) return first.value;
    } finally {
      this.#running--;
      done.abort("done"); // without a reason, each call would capture a stack trace
    }
    result.catch(() => {});
    this.#hanging++;
    running.then(late).catch(() => {}).finally(() => this.#hanging--);
    throw new Deno.errors.TimedOut(`${path}: the disk did not respond within ${within / 1000} s`);
  }

  /**
   * Lets unfinished writes complete, and then refuses all calls: the store's lock is about to be
   * released. A write is a series of calls, so only a timer can see that none follows.
   */
  async [Symbol.asyncDispose](): Promise<void> {
    const { sleep } = this.#options;
    const { signal } = new AbortController();
    await sleep(0, signal);
    for (let waited = 0; this.#running > 0 && waited < CLOSE_TIMEOUT; waited += CLOSE_POLL) {
      await sleep(CLOSE_POLL, signal);
    }
    this.#isClosed = true;
  }

  async #open(path: string, open: () => Promise<WritableFile>): Promise<WritableFile> {
    const file = await this.withTimeout(path, open, (late) => late[Symbol.asyncDispose]());
    return {
      write: (bytes) => this.withTimeout(path, () => file.write(bytes)),
      sync: () => this.withTimeout(path, () => file.sync()),
      // Closing does not block, so it needs no timeout.
      [Symbol.asyncDispose]: () => file[Symbol.asyncDispose](),
    };
  }
}
