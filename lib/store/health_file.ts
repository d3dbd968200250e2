/**
 * The store's `health.state` file, which exists only while some endpoint is unhealthy. See
 * `json_file.ts` for the layout.
 */
import type { FileSystem } from "./file_system.ts";
import { decodeJsonFile, encodeJsonFile } from "./json_file.ts";
import { type SaveOptions, storeError } from "./store.ts";
import { StoreFolder, type StoreFolderOptions } from "./store_folder.ts";
import type { WatchedStore } from "./store_watch.ts";
import type { Finding } from "../model/finding.ts";

export const HEALTH_FILE = "health.state";

const NAME = "pinnace-health";
const FORMAT = 1;

export interface HealthFileOptions extends Pick<StoreFolderOptions, "onFinding"> {
  readonly files: FileSystem;
  /** Rejects unless this process holds the store's lock. */
  readonly mayWrite?: () => Promise<void>;
}

/** Keeps a list of unhealthy check targets, whose form is the caller's concern. */
export class HealthFile implements WatchedStore {
  readonly #folder: StoreFolder;
  readonly #options: HealthFileOptions;
  /** The list that should be on disk. Undefined until the first load or save. */
  #unhealthy: readonly unknown[] | undefined;
  #hasFailed = false;
  /** The save that has not started to write. */
  #queued: Promise<void> | undefined;

  /** `place` is the store's directory. */
  constructor(place: string, options: HealthFileOptions) {
    this.#options = options;
    this.#folder = new StoreFolder(place, {
      ...options,
      description: "the health state",
      damagedHint: "endpoints are served until their checks fail again",
    });
  }

  /** Returns the saved list. A file that cannot be read gives a finding and an empty list. */
  async load(): Promise<readonly unknown[]> {
    // The snapshot store reports a directory that cannot be listed.
    if (!await this.#exists().catch(() => false)) return [];
    const saved = await this.#folder.readOrSetAside(HEALTH_FILE, async () => {
      const bytes = await this.#folder.read(HEALTH_FILE);
      return decodeJsonFile<{ unhealthy: unknown }>(NAME, FORMAT, bytes).unhealthy;
    });
    if (!Array.isArray(saved)) return [];
    return this.#unhealthy = saved;
  }

  /**
   * Resolves when the list is durable or the write has failed. After a failure {@link check} is
   * false, so the store watch retries and raises the alert.
   */
  save(unhealthy: readonly unknown[]): Promise<void> {
    this.#unhealthy = unhealthy;
    // A write takes the newest list when it starts, so a slow disk needs only one in the queue.
    return this.#queued ??= this.reopen({ signal: new AbortController().signal }).catch(() => {});
  }

  check(): Promise<boolean> {
    const isWanted = Boolean(this.#unhealthy?.length); // a later save is queued behind this check
    return this.#folder.runExclusive(async () =>
      !this.#hasFailed && (!isWanted || !this.#unhealthy?.length || await this.#exists())
    );
  }

  reopen({ signal }: SaveOptions): Promise<void> {
    return this.#folder.runExclusive(async () => {
      this.#queued = undefined;
      try {
        if (this.#unhealthy !== undefined) await this.#write(this.#unhealthy, signal);
        this.#hasFailed = false;
      } catch (cause) {
        this.#hasFailed = true;
        throw storeError(`cannot update ${this.#folder.pathOf(HEALTH_FILE)}`, cause);
      }
    });
  }

  findings(): readonly Finding[] {
    return this.#folder.findings.list();
  }

  async #write(unhealthy: readonly unknown[], signal: AbortSignal): Promise<void> {
    const { files, mayWrite } = this.#options;
    await mayWrite?.();
    await this.#folder.removeQuietly(`${HEALTH_FILE}.tmp`);
    if (unhealthy.length > 0) {
      const pieces = encodeJsonFile(NAME, FORMAT, JSON.stringify({ unhealthy }));
      await this.#folder.put(HEALTH_FILE, pieces, { signal, mayWrite });
    } else if (await this.#exists()) await files.remove(this.#folder.pathOf(HEALTH_FILE));
    await files.syncFolder(this.#folder.path);
  }

  async #exists(): Promise<boolean> {
    return (await this.#options.files.list(this.#folder.path)).includes(HEALTH_FILE);
  }
}
