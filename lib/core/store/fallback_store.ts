/** The memory fallback for a store whose folder could not be written, locked or read at startup. */
import type { Finding } from "../../base/model/finding.ts";
import type { SaveOptions } from "./store.ts";
import type { WatchedStore } from "./store_watch.ts";

interface Store {
  load(): Promise<unknown>;
  findings(): readonly Finding[];
}

type DiskStore<S> = S & WatchedStore & AsyncDisposable;

/**
 * Stores in memory until the folder is usable, then switches to disk for good. The store watch
 * drives the retries. Subclasses forward calls to {@link current} and add writes to
 * {@link pending}.
 */
export abstract class FallbackStore<S extends Store> implements WatchedStore, AsyncDisposable {
  /** Writes to replay on disk before the switch, the latest for each key. */
  protected readonly pending = new Map<
    string,
    (disk: S, options: SaveOptions) => Promise<unknown>
  >();
  readonly #memory: S;
  readonly #open: () => Promise<DiskStore<S>>;
  #disk: DiskStore<S> | undefined;

  constructor(memory: S, open: () => Promise<DiskStore<S>>) {
    this.#memory = memory;
    this.#open = open;
  }

  /** Whether saves survive a restart. */
  get durable(): boolean {
    return this.#disk !== undefined;
  }

  protected get current(): S {
    return this.#disk ?? this.#memory;
  }

  findings(): readonly Finding[] {
    return this.current.findings();
  }

  check(isProbing: boolean): Promise<boolean> {
    return this.#disk?.check(isProbing) ?? Promise.resolve(false);
  }

  async reopen(options: SaveOptions): Promise<void> {
    if (this.#disk !== undefined) return await this.#disk.reopen(options);
    await using opening = new AsyncDisposableStack();
    const disk = opening.use(await this.#open());
    await disk.load(); // avoids rewriting data that is already on disk
    for (const [key, write] of this.pending) { // also visits keys that are added meanwhile
      options.signal.throwIfAborted();
      await write(disk, options);
      if (this.pending.get(key) === write) this.pending.delete(key);
    }
    // If a write was replaced during its replay, the switch waits for the next attempt.
    if (this.pending.size > 0) return;
    opening.move();
    this.#disk = disk;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#disk?.[Symbol.asyncDispose]();
  }
}
