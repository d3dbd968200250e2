/**
 * Sets of sources in memory until their folder can be used, which is tried again and again; then it has
 * what came meanwhile.
 *
 * @module
 */
import type { Finding } from "../../model/finding.ts";
import type { WatchedStore } from "../../store/store_watch.ts";
import type { MemorySourceStore } from "./memory_source_store.ts";
import type { SourceStore, StoredSource } from "../received.ts";
import type { FileSourceStore } from "./source_store.ts";

/** What a {@link LateSourceStore} is made of. */
export interface LateSourceStoreOptions {
  readonly memory: MemorySourceStore;
  /** What the folder gave to read. */
  readonly seed: readonly StoredSource[];
  /** Opens the store in the folder. */
  readonly open: () => Promise<FileSourceStore>;
}

/** Is the one store until it can be the other; not back again. */
export class LateSourceStore implements SourceStore, WatchedStore, AsyncDisposable {
  readonly #memory: MemorySourceStore;
  readonly #open: () => Promise<FileSourceStore>;
  #file: FileSourceStore | undefined;
  /** What has to be in the folder, by name; undefined: it is to be gone. */
  readonly #pending: Map<string, StoredSource | undefined>;

  constructor({ memory, seed, open }: LateSourceStoreOptions) {
    this.#memory = memory;
    this.#open = open;
    this.#pending = new Map(seed.map((source) => [source.name, source]));
  }

  /** Whether a later process finds what is saved here. */
  get durable(): boolean {
    return this.#file !== undefined;
  }

  get #now(): SourceStore {
    return this.#file ?? this.#memory;
  }

  load(): Promise<readonly StoredSource[]> {
    return this.#now.load();
  }

  save(source: StoredSource): Promise<void> {
    if (this.#file === undefined) this.#pending.set(source.name, source);
    return this.#now.save(source);
  }

  remove(name: string): Promise<void> {
    if (this.#file === undefined) this.#pending.set(name, undefined);
    return this.#now.remove(name);
  }

  findings(): readonly Finding[] {
    return this.#now.findings();
  }

  check(): Promise<boolean> {
    return this.#file?.check() ?? Promise.resolve(false);
  }

  async reopen(options: { readonly signal: AbortSignal }): Promise<void> {
    if (this.#file !== undefined) return await this.#file.reopen(options);
    await using opening = new AsyncDisposableStack();
    const file = opening.use(await this.#open());
    await file.load(); // what is there already is not written again
    for (const [name, source] of this.#pending) { // one that comes meanwhile comes last
      options.signal.throwIfAborted();
      if (source === undefined) await file.remove(name);
      else await file.save(source);
      if (this.#pending.get(name) === source) this.#pending.delete(name);
    }
    if (this.#pending.size > 0) return; // one has changed while it was saved: next time
    opening.move();
    this.#file = file;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#file?.[Symbol.asyncDispose]();
  }
}
