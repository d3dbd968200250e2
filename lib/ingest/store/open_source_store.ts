/**
 * Opens the store of other sources' sets: in a folder; or, where that cannot be written, in memory with
 * what the folder still gives to read, until it can.
 *
 * @module
 */
import { errorMessage } from "../../base/error_message.ts";
import type { Finding } from "../../model/finding.ts";
import { FallbackStore } from "../../store/fallback_store.ts";
import { StoreError } from "../../store/store.ts";
import type { WatchedStore } from "../../store/store_watch.ts";
import { MemorySourceStore } from "./memory_source_store.ts";
import type { SourceStore, StoredSource } from "../received.ts";
import { FileSourceStore, type SourceStoreOptions } from "./source_store.ts";

/** Options of {@link openSourceStore}. */
export interface OpenSourceStoreOptions extends SourceStoreOptions {
  /** Whether this process holds the folder and can write there: `durable` of its snapshot store. */
  readonly durable: boolean;
}

/** The store of sets, to be watched. Disposing it closes its files. */
export type OpenedSourceStore = SourceStore & WatchedStore & AsyncDisposable & {
  /** Whether a later process finds what is saved here. */
  readonly durable: boolean;
};

/** Opens the store in `folder`, the one of the snapshot store. Never throws for want of a disk. */
export async function openSourceStore(
  folder: string,
  options: OpenSourceStoreOptions,
): Promise<OpenedSourceStore> {
  let why: unknown = new StoreError("the store is in memory only");
  if (options.durable) {
    try {
      return await FileSourceStore.open(folder, options);
    } catch (error) {
      why = error;
    }
  }
  const finding: Finding = {
    severity: "warning",
    rule: "store/unwritable",
    message:
      `the sets of other sources are kept in memory only, and a restart will not find them: ` +
      errorMessage(why),
    hint: "make the folder writable: it is used as soon as it is",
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

/** What a folder that cannot be written still gives to read. */
async function readAll(
  folder: string,
  { files }: OpenSourceStoreOptions,
): Promise<readonly StoredSource[]> {
  try {
    await using store = await FileSourceStore.open(folder, { files });
    return await store.load();
  } catch {
    return []; // the finding already says why the folder is of no use
  }
}
