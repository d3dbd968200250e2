/**
 * The file `<store>/warmup`. It exists while the stored snapshot may lack an expected source, and
 * lists the sources that have synced so far.
 */
import { errorMessage } from "../../base/error_message.ts";
import { decodeJsonFile, encodeJsonFile } from "../../store/json_file.ts";
import { storeError } from "../../store/store.ts";
import { StoreFolder } from "../../store/store_folder.ts";
import type { WatchedStore } from "../../store/store_watch.ts";
import type { SourceStoreOptions } from "./source_store.ts";

const FILE = "warmup";
const NAME = "pinnace-warmup";
const FORMAT = 1;

/** Records an unfinished warm-up across restarts. */
export class WarmupMarker implements WatchedStore {
  readonly #folder: StoreFolder;
  readonly #options: SourceStoreOptions;
  #synced: readonly string[] | undefined;
  #failed = false;
  #used = false;

  /** `place` is the store's directory. */
  constructor(place: string, options: SourceStoreOptions) {
    this.#options = options;
    this.#folder = new StoreFolder(place, { ...options, description: "the warm-up marker" });
  }

  /** Returns the synced sources of an unfinished warm-up, or undefined if there is no marker. */
  async load(): Promise<readonly string[] | undefined> {
    // The snapshot store reports a directory that cannot be listed.
    if (!await this.#exists().catch(() => false)) return undefined;
    try {
      return decodeJsonFile<{ synced: string[] }>(NAME, FORMAT, await this.#folder.read(FILE))
        .synced;
    } catch (error) {
      const message = `cannot read the warm-up marker: ${errorMessage(error)}`;
      this.#folder.warn("store/unreadable", FILE, message, "warm-up starts over");
      return [];
    }
  }

  /**
   * Writes the marker, or removes it if `synced` is undefined. Does not reject: after a failure
   * {@link check} is false, so the store watch retries and raises the alert.
   */
  save(synced: readonly string[] | undefined): Promise<void> {
    this.#synced = synced;
    this.#used = true;
    return this.reopen({ signal: new AbortController().signal }).catch(() => {});
  }

  check(): Promise<boolean> {
    const isWanted = this.#synced !== undefined;
    return this.#folder.runExclusive(async () =>
      !this.#failed && (!isWanted || this.#synced === undefined || await this.#exists())
    );
  }

  reopen({ signal }: { readonly signal: AbortSignal }): Promise<void> {
    return this.#folder.runExclusive(async () => {
      try {
        if (this.#used) await this.#write(signal);
        this.#failed = false;
      } catch (cause) {
        this.#failed = true;
        throw storeError(`cannot update ${this.#folder.pathOf(FILE)}`, cause);
      }
    });
  }

  async #write(signal: AbortSignal): Promise<void> {
    const { files, mayWrite } = this.#options;
    await mayWrite?.();
    const names = await files.list(this.#folder.path);
    if (names.includes(`${FILE}.tmp`)) await this.#folder.removeQuietly(`${FILE}.tmp`);
    if (this.#synced !== undefined) {
      const pieces = encodeJsonFile(NAME, FORMAT, JSON.stringify({ synced: this.#synced }));
      await this.#folder.put(FILE, pieces, { signal, mayWrite });
    } else if (names.includes(FILE)) await files.remove(this.#folder.pathOf(FILE));
    await files.syncFolder(this.#folder.path);
  }

  async #exists(): Promise<boolean> {
    return (await this.#options.files.list(this.#folder.path)).includes(FILE);
  }
}
