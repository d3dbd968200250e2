/**
 * The sets of sources in a folder, one file a source: `received/<hash of its name>.source`.
 *
 * A file is written under a temporary name, flushed, renamed, and its folder flushed: at each moment a
 * loss of power leaves the set before or this one. What changes is appended as flushed records, until
 * they outgrow half of what they change: a small change of a large set is a small write. What a killed
 * process appended and did not flush is read by the next one, and may yet go with the power: the source,
 * which is told what is held, sends it again.
 *
 * @module
 */
import { join } from "node:path";
import { errorMessage } from "../../base/error_message.ts";
import type { Finding } from "../../model/finding.ts";
import { type FileSystem, makeFolders } from "../../store/file_system.ts";
import { damaged } from "../../store/sections.ts";
import { probeFolder } from "../../store/probe_folder.ts";
import { StoreError, storeError } from "../../store/store.ts";
import { StoreFolder } from "../../store/store_folder.ts";
import type { WatchedStore } from "../../store/store_watch.ts";
import { packSets } from "./held_set.ts";
import type { SourceStore, StoredSource } from "../received.ts";
import { diffSets, type SourceDiff } from "./source_diff.ts";
import { type DecodedSource, decodeSource } from "./source_file.ts";
import { sourceFileName, sourceFileRole } from "./source_file_name.ts";
import { SourceJournal, writeSourceFile } from "./source_journal.ts";

/** Sources that a store holds at most. */
export const MAX_SOURCES = 1000;

/** Files kept open to append to; others are opened for it. */
const MAX_OPEN = 64;

/** Options of {@link FileSourceStore.open}. */
export interface SourceStoreOptions {
  readonly files: FileSystem;
  /** Told of each finding as it is made. Must not throw. */
  readonly onFinding?: (finding: Finding) => void;
  /** Asked before anything is written; rejects where the store is not ours (any more). */
  readonly mayWrite?: () => Promise<void>;
}

/** What is in a file. */
interface Held {
  /** undefined: not known, so that it must be written whatever comes. */
  source: StoredSource | undefined;
  /** Absent: the next change writes the file anew. */
  journal?: SourceJournal | undefined;
  /** Resolves when the file is not being made anew. */
  turn?: Promise<void>;
}

/** Keeps sets of sources in a folder, which must be held by this process (`store_lock.ts`). Disposing it closes its files. */
export class FileSourceStore implements SourceStore, WatchedStore, AsyncDisposable {
  /** A later process finds what is saved here. */
  readonly durable = true;
  /** Where it is, for people. */
  readonly place: string;
  readonly #files: FileSystem;
  readonly #options: SourceStoreOptions;
  readonly #folder: StoreFolder;
  /** By name; the one used last comes last. */
  readonly #held = new Map<string, Held>();
  /** Files of a newer release: never overwritten. */
  readonly #newer = new Set<string>();

  private constructor(folder: string, options: SourceStoreOptions) {
    this.place = join(folder, "received");
    this.#files = options.files;
    this.#options = options;
    this.#folder = new StoreFolder(this.place, {
      files: options.files,
      what: "the set",
      isAside: (name) => sourceFileRole(name) === "damaged",
      afterwards: "the source sends its set again",
      onNewer: (name) => this.#newer.add(name),
      onFinding: options.onFinding,
    });
  }

  /**
   * Opens the store in `folder`, which is made if it does not exist; removes what an earlier process
   * left unfinished. Throws `StoreError` where the folder cannot be made or read.
   */
  static async open(folder: string, options: SourceStoreOptions): Promise<FileSourceStore> {
    const store = new FileSourceStore(folder, options);
    await store.#open();
    return store;
  }

  async #open(): Promise<void> {
    try {
      await makeFolders(this.place, this.#files);
      for (const name of await this.#files.list(this.place)) {
        if (sourceFileRole(name) === "tmp") await this.#folder.removeQuietly(name);
      }
      // A process that was killed may have left its last rename unflushed.
      await this.#files.syncFolder(this.place);
    } catch (cause) {
      throw storeError(`the store ${this.place} cannot be opened`, cause);
    }
  }

  /** Every set that verifies, by when its source was first heard of; none, with a finding, where the folder cannot be read. */
  async load(): Promise<readonly StoredSource[]> {
    let names: string[];
    try {
      names = (await this.#files.list(this.place)).toSorted();
    } catch (error) {
      // What the newest snapshot has of sources is served all the same, until they come.
      const message = `the sets of other sources cannot be read: ${errorMessage(error)}`;
      this.#folder.findings.warn("store/unreadable", this.place, message);
      return [];
    }
    names = names.filter((name) => sourceFileRole(name) === "source");
    const sources: StoredSource[] = [];
    for (const [index, name] of names.entries()) {
      if (sources.length === MAX_SOURCES) {
        const left = `${names.length - index} more files are left out`;
        this.#folder.warn("store/too-many", name, `${left}: ${LIMIT}`, LIMIT_HINT);
        break;
      }
      const read = await this.#folder.readOrSetAside(name, () => this.#read(name));
      if (read === undefined) continue;
      const { source, tail } = read;
      const journal = tail && new SourceJournal(this.#files, this.#folder.at(name), tail);
      sources.push(source);
      this.#held.set(source.name, { source, journal });
    }
    return sources.sort((a, b) => a.firstSeen - b.firstSeen || (a.name < b.name ? -1 : 1));
  }

  /**
   * Resolves when the set will be there after a crash or a loss of power. What is there already is not
   * written again. Throws `StoreError`; then the file holds what it did, or (where only the last flush
   * failed) this.
   */
  async save(source: StoredSource): Promise<void> {
    const known = this.#held.get(source.name);
    await known?.turn;
    const held: Held = known ?? { source: undefined };
    if (known === undefined && this.#held.size >= MAX_SOURCES) {
      throw new StoreError(`the set of ${source.name} cannot be saved: ${LIMIT}; ${LIMIT_HINT}`);
    }
    const before = held.source;
    // The start and the end of a hold change the format of the file, so it is rewritten.
    const isSameFormat = before !== undefined && !before.held === !source.held;
    const diff = isSameFormat ? diffSets(packSets(before), packSets(source)) : undefined;
    if (diff?.kinds.length === 0 && isSameBesides(before!, source)) return;
    this.#held.delete(source.name);
    this.#held.set(source.name, held);
    held.source = undefined; // until it is known what the file holds
    try {
      await this.#options.mayWrite?.();
      if (diff === undefined || !await this.#append(held, source, diff)) {
        await this.#write(held, source);
      }
      held.source = source;
    } catch (cause) {
      await this.#drop(held);
      if (known === undefined) this.#held.delete(source.name);
      throw storeError(`the set of ${source.name} cannot be saved in ${this.place}`, cause);
    }
    await this.#closeOldest();
  }

  /** Forgets a source. Throws `StoreError` where its file cannot be removed. */
  async remove(name: string): Promise<void> {
    const held = this.#held.get(name);
    if (held !== undefined) await this.#drop(held);
    if (this.#newer.has(sourceFileName(name))) return; // never ours
    try {
      await this.#files.remove(this.#folder.at(sourceFileName(name)));
    } catch (cause) {
      if (!(cause instanceof Deno.errors.NotFound)) {
        throw storeError(`the set of ${name} cannot be removed`, cause);
      }
    }
    this.#held.delete(name);
    try {
      await this.#files.syncFolder(this.place);
    } catch (cause) {
      throw storeError(`the set of ${name} may be back after a loss of power`, cause);
    }
  }

  /** Whether the files of all sets are here, and more can be. Rejects with the file system's error where nothing can be written. */
  async check(): Promise<boolean> {
    await probeFolder(this.place, this.#files);
    const names = new Set(await this.#files.list(this.place));
    return [...this.#held.values()].every(({ source }) =>
      source === undefined || names.has(sourceFileName(source.name))
    );
  }

  /** Saves again what is not here, in a folder that was gone or could not be written. Throws `StoreError`. */
  async reopen({ signal }: { readonly signal: AbortSignal }): Promise<void> {
    await this.#open();
    for (const held of [...this.#held.values()]) {
      signal.throwIfAborted();
      const { source } = held;
      if (source === undefined) continue; // being saved
      const made = this.#makeAnew(held, source);
      held.turn = made.catch(() => {});
      await made.finally(() => delete held.turn);
    }
  }

  /** Writes the file of a source anew unless it is as it was left. Throws `StoreError`; then it is tried again at the next look. */
  async #makeAnew(held: Held, source: StoredSource): Promise<void> {
    await held.journal?.[Symbol.asyncDispose](); // a file may be open that nobody finds
    try {
      if (await held.journal?.isAsLeft()) return;
      await this.#write(held, source);
    } catch (cause) {
      await this.#drop(held);
      throw storeError(`the set of ${source.name} cannot be saved again`, cause);
    }
  }

  findings(): readonly Finding[] {
    return this.#folder.findings.list();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const held of this.#held.values()) await this.#drop(held);
    this.#held.clear();
  }

  /** Appends what changed; false where the file should be, or must be, written anew. */
  async #append({ journal }: Held, source: StoredSource, diff: SourceDiff): Promise<boolean> {
    if (journal === undefined || !journal.fits(diff) || !await journal.open()) return false;
    await journal.append(source, diff);
    return true;
  }

  /** Writes the file of a source anew. */
  async #write(held: Held, source: StoredSource): Promise<void> {
    const name = sourceFileName(source.name);
    await this.#drop(held);
    await this.#keepNewer(name);
    const tail = await writeSourceFile(this.#folder, name, source);
    held.journal = new SourceJournal(this.#files, this.#folder.at(name), tail);
  }

  /** A file of a newer release is moved aside, so that this release can go on and the newer one finds it. */
  async #keepNewer(name: string): Promise<void> {
    if (!this.#newer.has(name)) return;
    await this.#files.rename(this.#folder.at(name), this.#folder.at(`${name}.newer`));
    this.#newer.delete(name);
  }

  /** Closes the file of a source; it is not appended to any more. */
  async #drop(held: Held): Promise<void> {
    const { journal } = held;
    held.journal = undefined;
    await journal?.[Symbol.asyncDispose]();
  }

  /** Closes files used longest ago, beyond {@link MAX_OPEN}; not those in use. */
  async #closeOldest(): Promise<void> {
    const open = [...this.#held.values()].filter(({ journal }) => journal?.isOpen);
    const idle = open.filter(({ source }) => source !== undefined);
    for (const { journal } of idle.slice(0, Math.max(0, open.length - MAX_OPEN))) {
      await journal?.[Symbol.asyncDispose]();
    }
  }

  /** What a file holds. Throws `StoredFileError`, or the file system's error. */
  async #read(name: string): Promise<DecodedSource> {
    const decoded = decodeSource(await this.#folder.read(name));
    const { source, unfinished } = decoded;
    if (sourceFileName(source.name) !== name) {
      throw damaged(`it holds ${source.name}, whose file has another name`);
    }
    if (unfinished > 0) {
      const message =
        `what follows the last saved change of ${source.name} is unfinished; it is left out`;
      this.#folder.warn("store/unfinished", name, message, "the source sends it again");
    }
    return decoded;
  }
}

const LIMIT = `there are ${MAX_SOURCES} sources, as many as are kept`;
const LIMIT_HINT = "remove disconnected sources with `pinnace sources forget` or `receive.keep`";

/** Whether all that is kept besides the set is the same. */
function isSameBesides(before: StoredSource, source: StoredSource): boolean {
  return source.firstSeen === before.firstSeen && source.namedBy === before.namedBy &&
    source.site === before.site && source.leaving === before.leaving;
}
