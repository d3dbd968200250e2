/**
 * Keeps client views in the store, so that a restart serves them without translating. They are a
 * cache: a file is named after all that it was made from, and no failure here raises an alert.
 */
import { join } from "node:path";
import { type Clock, waitAtMost } from "../../../base/util/clock.ts";
import { errorMessage } from "../../../base/util/error_message.ts";
import type { Slices } from "../../../base/util/slices.ts";
import type { Logger } from "../../../base/log/log.ts";
import {
  type CacheEntry,
  CacheFolder,
  type CacheFolderOptions,
} from "../../../core/store/cache_folder.ts";
import { decodeJsonFile, encodeJsonFile } from "../../../core/store/json_file.ts";
import { damaged } from "../../../core/store/sections.ts";
import type { ClientClasses } from "../../../core/view/client_restrictions.ts";
import type { ClientViews } from "../../../core/view/client_views.ts";
import {
  type CachedView,
  type ViewCache,
  type ViewInputs,
  viewKey,
  type ViewKind,
} from "../../../core/view/view_cache.ts";
import { contentHash } from "../../../base/wire/hash.ts";
import { type ClientActivity, waitForClients } from "../config/deferred_load.ts";
import { decodeView, encodeView } from "./view_file.ts";

/** Matches `<key>.classes` and `<key>-<addresses>.view`. */
const FILE_NAME = /^[0-9a-f]{16}(?:\.classes|-([0-9a-f]{16})\.view)$/;
const CLASSES = { name: "pinnace-classes", format: 1 } as const;

const MOST = { files: 32, bytes: 128 * 1024 ** 2 } as const;

/** Views are saved once they and their clients have been quiet this long. Times are in ms. */
export const SAVE_AFTER = 3000;
/** The longest that a save waits for clients that are taking a response. */
const MAX_BUSY = 60_000;
/** The longest that clients wait for a file, before the view is translated after all. */
export const READ_TIMEOUT = 5000;
/** The time for the save at shutdown, which runs while the streams drain. */
const CLOSE_TIMEOUT = 3000;
const QUIET_INTERVAL = 500;
const WARM_INTERVAL = 50;

/** Spares flash memory: views that keep changing are written at less than 1 GB a day. */
export const BYTES_PER_MS = 10;

/** Returns the folder for the views of the store at `place`. */
export function viewFolder(
  place: string,
  options: Pick<CacheFolderOptions, "files" | "mayWrite">,
): CacheFolder {
  return new CacheFolder(join(place, "views"), { ...options, names: FILE_NAME, most: MOST });
}

export interface StoredViewsOptions {
  readonly folder: CacheFolder;
  /** Returns the identity of the running code, or throws if it is unknown. */
  readonly programId: () => string;
  /** A function, because the server is created with this cache. */
  readonly server: () => ClientActivity & { readonly views: ClientViews };
  readonly logger: Pick<Logger, "info">;
  readonly clock: Clock;
  readonly slices: Slices;
}

/** Disposing it saves the views that have changed, and stops its work. */
export class StoredViews implements ViewCache, AsyncDisposable {
  readonly #options: StoredViewsOptions;
  readonly #stop = new AbortController();
  /** The view files of the earlier run. */
  readonly #earlier = new Set<string>();
  readonly #classes = new Map<string, ClientClasses>();
  #program: string | undefined;
  #changes = 0;
  /** Whether the last save failed. Only the first failure of a series is logged. */
  #hasFailed = false;
  #isSaving = false;
  #isWarming = false;

  constructor(options: StoredViewsOptions) {
    this.#options = options;
  }

  /** Finds the files of the earlier run. Does not reject. */
  async open(): Promise<void> {
    for (const name of (await this.#options.folder.list()).slice(0, MOST.files)) {
      if (name.endsWith(".view")) this.#earlier.add(name);
      else await this.#read(name, (file) => this.#classes.set(name, decodeClasses(name, file)));
    }
    try {
      if (this.#earlier.size + this.#classes.size > 0) this.#nameOf("");
    } catch (error) {
      this.#earlier.clear();
      this.#classes.clear();
      this.#options.logger.info("cannot use stored views", { reason: errorMessage(error) });
    }
  }

  findView(inputs: ViewInputs): Promise<CachedView | undefined> | undefined {
    if (this.#earlier.size === 0) return undefined;
    const start = this.#nameOf(viewKey(inputs));
    const name = this.#earlier.values().find((one) => one.startsWith(start));
    return name === undefined ? undefined : this.#readView(name);
  }

  findClasses(key: string): ClientClasses | undefined {
    if (this.#classes.size === 0) return undefined;
    const classes = this.#classes.get(`${this.#nameOf(key)}.classes`);
    if (classes !== undefined) void this.#warmWhenIdle();
    return classes;
  }

  served(kind: ViewKind): void {
    this.#options.logger.info("serving a stored view", { kind });
    void this.#warmWhenIdle();
  }

  changed(): void {
    this.#changes++;
    if (this.#stop.signal.aborted) return;
    this.#options.folder.cancel();
    if (!this.#isSaving) void this.#saveWhenQuiet();
  }

  /** Translates the views that came from the store, so that the first change finds that done. */
  async warm(): Promise<void> {
    if (this.#isWarming) return;
    const { server, clock } = this.#options;
    const { signal } = this.#stop;
    this.#isWarming = true;
    while (!signal.aborted && server().views.warm()) await clock.sleep(WARM_INTERVAL, signal);
    this.#isWarming = false;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#stop.abort();
    if (this.#changes > 0) await waitAtMost(this.#options.clock, CLOSE_TIMEOUT, this.#save());
    this.#options.folder.cancel();
  }

  /** Throws if the program is unknown. */
  #nameOf(key: string): string {
    return contentHash([this.#program ??= this.#options.programId(), key]);
  }

  async #readView(name: string): Promise<CachedView | undefined> {
    const { clock, slices } = this.#options;
    const reading = this.#read(name, (file) => decodeView(name, file, slices));
    const done = new AbortController();
    const timeout = clock.sleep(READ_TIMEOUT, AbortSignal.any([done.signal, this.#stop.signal]));
    const xds = await Promise.race([reading, timeout]);
    done.abort();
    return xds === undefined ? undefined : { xds, addresses: FILE_NAME.exec(name)![1]! };
  }

  /** Removes a file that is unusable, so that the next save replaces it. */
  async #read<T>(
    name: string,
    decode: (file: Uint8Array) => T | Promise<T>,
  ): Promise<T | undefined> {
    const { folder, logger } = this.#options;
    try {
      return await decode(await folder.read(name));
    } catch (error) {
      this.#earlier.delete(name);
      if (error instanceof Deno.errors.NotFound) return undefined;
      logger.info("cannot use a stored view", { file: name, reason: errorMessage(error) });
      await folder.remove(name);
      return undefined;
    }
  }

  async #warmWhenIdle(): Promise<void> {
    await waitForClients(this.#options.server(), this.#options.clock, this.#stop.signal);
    await this.warm();
  }

  async #saveWhenQuiet(): Promise<void> {
    const { folder, clock } = this.#options;
    const { signal } = this.#stop;
    this.#isSaving = true;
    for (let saved = 0; saved !== this.#changes;) {
      await this.#waitForQuiet();
      if (signal.aborted) return;
      saved = this.#changes;
      const before = folder.written;
      await this.#save();
      await clock.sleep((folder.written - before) / BYTES_PER_MS, signal);
    }
    this.#isSaving = false;
  }

  async #waitForQuiet(): Promise<void> {
    const { clock, server } = this.#options;
    const { signal } = this.#stop;
    const deadline = clock.now() + MAX_BUSY;
    let quietSince = clock.now();
    while (!signal.aborted && clock.now() - quietSince < SAVE_AFTER) {
      const before = this.#changes;
      await clock.sleep(QUIET_INTERVAL, signal);
      const isBusy = clock.now() < deadline && server().isBusy;
      if (isBusy || before !== this.#changes) quietSince = clock.now();
    }
  }

  async #save(): Promise<void> {
    const { folder, logger } = this.#options;
    try {
      await folder.replace(this.#entries());
      this.#hasFailed = false;
    } catch (error) {
      if (this.#hasFailed) return;
      this.#hasFailed = true;
      const reason = errorMessage(error);
      logger.info("cannot store the views, so the next start translates them", { reason });
    }
  }

  #entries(): CacheEntry[] {
    const { views, classes } = this.#options.server().views.cacheable();
    const classEntries = classes.map(([key, value]): CacheEntry => {
      const name = `${this.#nameOf(key)}.classes`;
      return { name, leastBytes: 0, encode: () => encodeClasses(name, value) };
    });
    const viewEntries = views.map(([inputs, { xds, addresses }]): CacheEntry => {
      const name = `${this.#nameOf(viewKey(inputs))}-${addresses}.view`;
      const leastBytes = xds.collections.values().reduce((sum, one) => sum + one.byteLength, 0);
      return { name, leastBytes, encode: () => encodeView(name, xds) };
    });
    return [...classEntries, ...viewEntries];
  }
}

function encodeClasses(name: string, classes: ClientClasses): Uint8Array[] {
  return encodeJsonFile(CLASSES.name, CLASSES.format, JSON.stringify({ name, classes }));
}

function decodeClasses(name: string, file: Uint8Array): ClientClasses {
  type Content = { readonly name: string; readonly classes: ClientClasses };
  const content = decodeJsonFile<Content>(CLASSES.name, CLASSES.format, file);
  if (content.name !== name) throw damaged("the file belongs to other objects");
  return content.classes;
}
