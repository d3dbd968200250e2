/** Tracks whether the local configuration is complete or held, and updates {@link ConfigRecord}. */
import { relative } from "node:path";
import { readDigest } from "../../../core/config/files/digest.ts";
import type { FileEndings } from "../../../core/config/files/endings.ts";
import { haveSameValues } from "../../../core/config/settings/used_variables.ts";
import { VERSION } from "../../../base/util/version.ts";
import type { DigestResult, LoadResult } from "../../../core/config/worker/messages.ts";
import { canonicalJson } from "../../../base/util/canonical_json.ts";
import { monotonicClock } from "../../../base/util/clock.ts";
import {
  type Publisher,
  type PublisherEvent,
  SAVE_BUDGET,
} from "../../../core/publish/publisher.ts";
import { Saver } from "../../../core/store/saver.ts";
import {
  CONFIG_RECORD,
  type ConfigRecord,
  type ConfigRecordStore,
  type StoredConfigRecord,
} from "../../../core/store/config_record.ts";
import type { SnapshotCache } from "../../../core/snapshot/cache.ts";
import type { Snapshot } from "../../../core/snapshot/snapshot.ts";
import type { StateFile } from "../../../core/store/state_file.ts";
import type { StoredSnapshot } from "../../../core/store/store.ts";
import { type NamespaceRecord, withNamespaces } from "../../../core/plugin/sink_host.ts";
import { contentHash } from "../../../base/wire/hash.ts";
import type { Alert } from "../../../base/model/alerts.ts";
import { StoredEndings } from "./stored_endings.ts";

/** Hashes only speed up the next start, so they are recorded once edits pause. Milliseconds. */
const HASH_AFTER = 1000;

const MAX_SERVER_NAME = 256;

const OUTDATED =
  "the store was restored or lost its newest snapshot, so sinks may have newer data; " +
  "they are not dialled until the configuration loads without errors and nothing is held";

export interface ConfigStateOptions {
  /** `--config`, absolute. */
  readonly config: string;
  /** The record found at startup. */
  readonly record: StoredConfigRecord | undefined;
  readonly records: ConfigRecordStore;
  readonly endings: StateFile<FileEndings>;
  readonly cache: SnapshotCache;
  readonly publisher: Publisher;
  readonly digest: () => Promise<DigestResult | undefined>;
  /** Sets or clears the reason to withhold responses and pushes. */
  readonly withhold: (reason: string | undefined) => void;
  /** Called when {@link ConfigState.mayDial} becomes true. */
  readonly onMayDial: () => void;
  readonly warn: (message: string) => void;
}

/** Call {@link ConfigState.begin} before the first load. */
export class ConfigState implements AsyncDisposable {
  readonly #options: ConfigStateOptions;
  readonly #saver: Saver<{ readonly id: string }>;
  readonly #endings: StoredEndings;
  #record: ConfigRecord;
  /** Whether a load has had content for every file, in this process or an earlier one. */
  #complete = false;
  /** The reason that responses are withheld. */
  #withholdReason: string | undefined;
  #hasLoaded = false;
  readonly #since = monotonicClock.now();
  /** Id of the last load, if it used every file as read. */
  #cleanLoad: number | undefined;
  /** The settings of the last load that had any. */
  #settings: LoadResult["settings"];
  #timer: ReturnType<typeof setTimeout> | undefined;

  constructor(options: ConfigStateOptions) {
    const { config, record, records, warn } = this.#options = options;
    const { instance = Deno.hostname(), incomplete = false, held = false } = record ?? {};
    const { loaded, namespaces, servers } = record ?? {};
    this.#record = {
      instance,
      incomplete,
      held,
      ...(loaded && { loaded }),
      ...(namespaces && { namespaces }),
      ...(servers && { servers }),
      keepsEndings: true,
      outdated: record !== undefined && (record.outdated || record.copied),
      config: { absolute: config, relative: relative(records.place, config) },
    };
    this.#endings = new StoredEndings(options.endings);
    this.#saver = new Saver(records, monotonicClock, {
      saved: () => {},
      saveFailed: (_id, _error, { failures, message }) => {
        if (failures === 1) warn(`cannot save ${CONFIG_RECORD}; retrying: ${message}`);
      },
    });
  }

  /** The default of `instance`: the name that this store first ran under. */
  get defaultInstance(): string {
    return this.#record.instance;
  }

  /** Whether the last load used every file as it is on disk. */
  get isClean(): boolean {
    return this.#cleanLoad !== undefined;
  }

  /** How the files of the last usable load ended, in this process or an earlier one. */
  get endings(): FileEndings | undefined {
    return this.#endings.current;
  }

  /** The namespaces that sinks have written to. */
  get namespaces(): NamespaceRecord {
    const known = () => this.#record.namespaces;
    return {
      get known() {
        return known();
      },
      add: async (added) => {
        const namespaces = withNamespaces(known(), added);
        if (namespaces !== undefined) await this.#update({ namespaces });
      },
    };
  }

  /** Records the name of a source's server. Returns true if it is new. */
  setServer(source: string, server: string): boolean {
    const name = server.slice(0, MAX_SERVER_NAME);
    const { servers = {} } = this.#record;
    if ((servers[source] ?? "") === name) return false;
    const pull = this.#options.cache.current?.snapshot.settings.pull ?? [];
    const kept = Object.entries(servers).filter(([url]) => pull.some((one) => one.url === url));
    void this.#update({ servers: { ...Object.fromEntries(kept), [source]: name } });
    return true;
  }

  /** Returns the sources whose server has this name. It is known before they reconnect. */
  pulledFrom(server: string): string[] {
    const { servers = {} } = this.#record;
    return Object.keys(servers).filter((url) => server !== "" && servers[url] === server);
  }

  /** False while a restored store substitutes for the files, because sinks may have newer data. */
  get mayDial(): boolean {
    return !this.#record.outdated;
  }

  /**
   * Returns an alert while the configuration causes responses to be withheld or sinks not to be
   * dialled.
   */
  alerts(): readonly Alert[] {
    const hasSinks = (this.#options.cache.current?.snapshot.settings.sinks.length ?? 0) > 0;
    const isPaused = this.#hasLoaded && hasSinks && !this.mayDial;
    const reason = this.#withholdReason ?? (isPaused ? OUTDATED : undefined);
    if (reason === undefined) return [];
    const message = `${reason} (the status lists any errors)`;
    return [{ kind: "configIncomplete", since: this.#since, message }];
  }

  /** Binds the store to this configuration. */
  async begin(restored: StoredSnapshot | undefined): Promise<void> {
    const { snapshot: stored, superseded = false } = restored ?? {};
    const { record, withhold } = this.#options;
    const isAfterOldRelease = record !== undefined && !record.keepsEndings;
    if (!isAfterOldRelease) await this.#endings.restore();
    const instance = record?.instance ?? stored?.settings.instance ?? this.defaultInstance;
    const incomplete = stored === undefined || this.#record.incomplete;
    this.#complete = !incomplete;
    if (stored !== undefined && incomplete) withhold("the stored configuration is incomplete");
    const outdated = this.#record.outdated || superseded;
    this.#record = { ...this.#record, instance, incomplete, outdated };
    const saving = this.#save();
    if (incomplete) await saving; // Record the flag before a partial snapshot can be saved.
  }

  /** Whether `stored` was built from the current files, so it can be served before parsing. */
  isUnchanged(stored: Snapshot): boolean {
    const { loaded, incomplete } = this.#record;
    return !incomplete && loaded?.published === localHash(stored) &&
      loaded.all === readDigest(this.#options.config, stored.settings.include)?.all;
  }

  /** The hash of the files whose load would have the stored result, if nothing waits for it. */
  get deferrableHash(): string | undefined {
    const { loaded, held, outdated } = this.#record;
    if (held || outdated || loaded?.variables === undefined) return undefined;
    return loaded.release === VERSION && haveSameValues(loaded.variables) ? loaded.all : undefined;
  }

  /** Called after the publisher has applied a load. */
  loaded({ id, ok, usable, lacking, unfinished, settings, endings }: LoadResult): void {
    if (endings !== undefined) this.#endings.update(endings);
    this.#settings = settings ?? this.#settings;
    this.#cleanLoad = ok && unfinished === undefined ? id : undefined;
    clearTimeout(this.#timer);
    this.#timer = setTimeout(() => void this.flush(), HASH_AFTER);
    this.#complete ||= usable && lacking === undefined;
    if (this.#complete) return void this.#updateFlags();
    const [first = "the configuration", ...others] = lacking ?? [];
    const what = others.length === 0 ? first : `${first} (and ${others.length} more)`;
    this.#withholdReason =
      `${what} cannot be loaded and the store has no copy, so nothing is served or ` +
      "pushed; fix or remove it";
    this.#options.withhold(this.#withholdReason);
  }

  /** Tracks the publisher's hold and save events. */
  observe(event: PublisherEvent): void {
    const isLocalHold = (event.kind === "held" || event.kind === "released") && !event.part;
    const isPending = event.kind === "saved" && this.#record.incomplete;
    if (isLocalHold || isPending) queueMicrotask(() => void this.#updateFlags());
  }

  /** Records the last load immediately. */
  async flush(): Promise<void> {
    const { digest, cache } = this.#options;
    clearTimeout(this.#timer);
    const hashed = this.#cleanLoad === undefined ? undefined : await digest();
    await this.#updateFlags();
    if (hashed === undefined || hashed.load !== this.#cleanLoad || !cache.current) return;
    const published = localHash(cache.current.snapshot);
    // Access rules follow the files even if the snapshot does not, so they must not be deferred.
    const isPublished =
      canonicalJson(this.#settings) === canonicalJson(cache.current.snapshot.settings);
    const variables = isPublished ? hashed.variables : undefined;
    await this.#update({
      loaded: { ...hashed.digest, published, release: VERSION, ...(variables && { variables }) },
    });
  }

  async [Symbol.asyncDispose](): Promise<void> {
    clearTimeout(this.#timer);
    await this.#saver[Symbol.asyncDispose]();
  }

  async #updateFlags(): Promise<void> {
    const { publisher, withhold, onMayDial } = this.#options;
    const [complete, isClean] = [this.#complete, this.#cleanLoad !== undefined];
    await publisher.flushed();
    const { published } = publisher.status();
    const [held] = publisher.holds();
    const isServed = complete && held === undefined;
    if (isServed) {
      this.#withholdReason = undefined;
      withhold(undefined);
    }
    const isUpdated = this.#record.outdated && isClean && isServed;
    const saving = this.#update({
      ...(isUpdated && { outdated: false }),
      // A load with errors may hide the change that was held.
      held: held !== undefined || (this.#record.held && !isClean),
      incomplete: this.#record.incomplete && !(isServed && published?.saved),
    });
    this.#hasLoaded = true;
    if (isUpdated) onMayDial();
    await saving;
  }

  async #update(change: Partial<ConfigRecord>): Promise<void> {
    const before = canonicalJson(this.#record);
    this.#record = { ...this.#record, ...change };
    if (canonicalJson(this.#record) !== before) await this.#save();
  }

  async #save(): Promise<void> {
    await this.#saver.save({ id: canonicalJson(this.#record) }, SAVE_BUDGET);
  }
}

/** Hashes the part of a snapshot that the local files determine. */
function localHash({ services, manifests, settings }: Snapshot): string {
  return contentHash([services.version, manifests?.version ?? "", canonicalJson(settings)]);
}
