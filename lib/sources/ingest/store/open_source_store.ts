/**
 * The store's folder may be unwritable at startup, and sources must be served all the same. This
 * file opens the sources' store on disk if it can. Otherwise it keeps their objects in memory,
 * starting with the files that are still readable, until the folder becomes writable.
 */
import { errorMessage } from "../../../base/util/error_message.ts";
import type { Finding } from "../../../base/model/finding.ts";
import { FallbackStore } from "../../../core/store/fallback_store.ts";
import { StoreError } from "../../../core/store/store.ts";
import type { WatchedStore } from "../../../core/store/store_watch.ts";
import { MemorySourceStore } from "./memory_source_store.ts";
import type { SourceStore, StoredSource } from "../received.ts";
import { FileSourceStore, type SourceStoreOptions } from "./source_store.ts";

export interface OpenSourceStoreOptions extends SourceStoreOptions {
  /**
   * Whether this process has locked the folder and can write to it: the snapshot store's `durable`.
   */
  readonly durable: boolean;
}

/** An open source store, which the caller adds to the store watch. Disposal closes its files. */
export type OpenedSourceStore = SourceStore & WatchedStore & AsyncDisposable & {
  /** Whether saves survive a restart. */
  readonly durable: boolean;
};

/** Opens the source store in the snapshot store's `folder`. Never throws on a disk error. */
export async function openSourceStore(
  folder: string,
  options: OpenSourceStoreOptions,
): Promise<OpenedSourceStore> {
  let reason: unknown = new StoreError("the store is in memory only");
  if (options.durable) {
    try {
      return await FileSourceStore.open(folder, options);
    } catch (error) {
      reason = error;
    }
  }
  const finding: Finding = {
    severity: "warning",
    rule: "store/unwritable",
    message: "resources from other sources are kept in memory only and will be lost on restart: " +
      errorMessage(reason),
    hint: "make the folder writable; it is then used automatically",
    position: { file: folder },
  };
  options.onFinding?.(finding);
  const memory = new MemorySourceStore([finding]);
  const store = new FallbackSourceStore(memory, () => FileSourceStore.open(folder, options));
  for (const source of await readAll(folder, options)) await store.save(source);
  return store;
}

class FallbackSourceStore extends FallbackStore<SourceStore> implements SourceStore {
  load(): Promise<readonly StoredSource[]> {
    return this.current.load();
  }

  save(source: StoredSource): Promise<void> {
    if (!this.durable) this.pending.set(source.name, (disk) => disk.save(source));
    return this.current.save(source);
  }

  remove(name: string): Promise<void> {
    if (!this.durable) this.pending.set(name, (disk) => disk.remove(name));
    return this.current.remove(name);
  }
}

/** Returns the sources that can still be read from an unwritable folder. */
async function readAll(
  folder: string,
  { files }: OpenSourceStoreOptions,
): Promise<readonly StoredSource[]> {
  try {
    await using store = await FileSourceStore.open(folder, { files });
    return await store.load();
  } catch {
    return []; // the finding already reports why the folder is unusable
  }
}
