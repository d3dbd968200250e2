/** Tracks a configuration's files across loads, and reads each file at most once per load. */
import { resolve } from "node:path";
import type { Capture } from "./capture.ts";
import { endingsByName, type FileEnding, type FileEndings } from "./endings.ts";
import { FileMounts } from "./file_mounts.ts";
import type { ConfigFile } from "./files.ts";
import { checkSize, type ReadLimits } from "./read_file.ts";
import type { SeedRecords } from "../worker/seed.ts";
import { type FileSeed, type ReadContext, SourceFile } from "../source_file.ts";

export interface FileReadOptions {
  /** Whether it is a `--config` file. */
  readonly main: boolean;
  /** The size limit of this file, in bytes. */
  readonly limit: number;
  /** The size limit of all files in this load together, in bytes. */
  readonly total: number;
}

/** The files that a load rereads. It assumes that all other known files are unchanged. */
export type Scope = ReadonlySet<SourceFile> | "all";

export class FileSet {
  readonly mounts = new FileMounts();
  readonly #context: ReadContext;
  readonly #files = new Map<string, SourceFile>();
  /** The size limit of each file read in the current or last load. */
  #limits = new Map<SourceFile, ReadLimits>();
  /** The total bytes read in this load. */
  #bytesRead = 0;
  #scope: Scope = "all";
  #capture: Capture | undefined;
  /** The files that a trial has read, each with its bytes from before. */
  #reread: Map<SourceFile, Uint8Array | undefined> | undefined;
  /** The steps that undo a trial, in the order of their causes. */
  #undo: (() => void)[] | undefined;
  /** New files of an undone trial, kept so that the next load need not parse them again. */
  readonly #spare = new Map<string, SourceFile>();
  /** The files in the order in which polls compare them, as a ring that starts at `#pollAt`. */
  #pollRing: readonly SourceFile[] = [];
  #pollAt = 0;
  /** The value of `#limits` whose files the ring has. */
  #ringOf: unknown;
  #seeds: ReadonlyMap<string, FileSeed> = new Map();
  #endingOf: ((name: string) => FileEnding) | undefined;

  constructor(context: ReadContext) {
    this.#context = context;
  }

  /**
   * Sets the last published content of each file, for use by the next load. `domain` is the suffix
   * that completed its short hosts.
   */
  seed({ services, manifests }: SeedRecords, domain: string, endings?: FileEndings): void {
    this.#endingOf = endingsByName(endings);
    const servicesByFile = Map.groupBy(services, ({ file }) => file);
    const objects = Map.groupBy(manifests, ({ file }) => file);
    const files = new Set([...servicesByFile.keys(), ...objects.keys()]);
    this.#seeds = new Map(Array.from(files, (file) => [file, {
      services: (servicesByFile.get(file) ?? []).map(({ service }) => service),
      manifests: (objects.get(file) ?? []).map(({ object }) => object),
      domain,
    }]));
  }

  get size(): number {
    return this.#files.size;
  }

  [Symbol.iterator](): IterableIterator<SourceFile> {
    return this.#files.values();
  }

  /** Starts a load. Each file is reread on first access, unless it is in `capture`. */
  begin(capture?: Capture): void {
    this.#capture = capture;
    this.#scope = "all";
    this.#reread = this.#undo = undefined;
    this.#limits = new Map();
    this.#bytesRead = 0;
  }

  /** Starts a load that {@link undo} can take back. */
  beginTrial(scope: Scope): void {
    const limits = this.#limits;
    this.begin();
    this.#scope = scope;
    this.#reread = new Map();
    this.#undo = [() => this.#limits = limits];
  }

  /** The files that the current trial has read. */
  get reread(): SourceFile[] {
    return [...this.#reread?.keys() ?? []];
  }

  /** The files in which the current trial has found other bytes. */
  get changed(): SourceFile[] {
    return this.reread.filter((file) => file.bytes !== this.#reread!.get(file));
  }

  /** Restores the state from before the current trial, if there is one. */
  undo(): void {
    for (const step of this.#undo?.reverse() ?? []) step();
    this.#reread = this.#undo = undefined;
  }

  /** Returns the file, reading it if this load has not done so yet. */
  read(file: ConfigFile, { main, limit, total }: FileReadOptions): SourceFile {
    const known = this.#files.get(file.name);
    // A stored file that was missing is assumed to be an included one until it appears.
    const source = known?.main === main ? known : this.#add(file, main);
    if (!this.#limits.has(source)) {
      const limits = { file: limit, left: total - this.#bytesRead };
      this.#limits.set(source, limits);
      if (!this.#isTrusted(source, limits)) {
        this.#reread?.set(source, source.bytes);
        if (source === known) this.#undo?.push(source.checkpoint());
        source.refresh(limits, this.#capture?.contents.get(source.path));
      }
      this.#bytesRead += source.bytes?.length ?? 0;
    }
    return source;
  }

  /** Returns the known or stored files that are not in `present`. */
  others(folder: string, present: readonly SourceFile[]): SourceFile[] {
    for (const name of this.#seeds.keys()) {
      if (!this.#files.has(name)) this.#add({ name, path: resolve(folder, name) }, false);
    }
    if (present.length === this.#files.size) return [];
    return [...new Set(this.#files.values()).difference(new Set(present))];
  }

  /** Ends a load. Discards the seed and all files except `keep`, which this load has seen. */
  end(keep: readonly SourceFile[]): void {
    const gone = keep.length === this.#files.size
      ? []
      : new Set(this.#files.values()).difference(new Set(keep));
    for (const { name } of gone) this.#files.delete(name);
    for (const file of keep) file.release();
    this.#seeds = new Map();
    this.#endingOf = undefined;
    this.#spare.clear();
    this.#capture = undefined;
    this.#scope = "all";
    this.#reread = this.#undo = undefined;
  }

  /**
   * Returns whether the content or mount of a file of the last load has changed. Compares the
   * `count` files that have waited longest.
   */
  differs(count: number): boolean {
    if (this.#ringOf !== this.#limits) this.#updateRing();
    const ring = this.#pollRing;
    const due = Array.from(
      { length: Math.min(count, ring.length) },
      (_, index) => ring[(this.#pollAt + index) % ring.length]!,
    );
    this.#pollAt = (this.#pollAt + due.length) % ring.length || 0;
    return this.mounts.differ(due) || due.some((file) => file.differs(this.#limits.get(file)!));
  }

  /** Returns the number of parses since the last call. */
  takeParses(): number {
    let parses = 0;
    for (const file of this.#files.values()) {
      parses += file.parses;
      file.parses = 0;
    }
    return parses;
  }

  /** Keeps the order of the known files, so that frequent loads cannot make one miss its turn. */
  #updateRing(): void {
    const [ring, limits] = [this.#pollRing, this.#ringOf = this.#limits];
    if (ring.length === limits.size && ring.every((file) => limits.has(file))) return;
    const waiting = [...ring.slice(this.#pollAt), ...ring.slice(0, this.#pollAt)];
    this.#pollRing = [
      ...new Set([...waiting.filter((file) => limits.has(file)), ...limits.keys()]),
    ];
    this.#pollAt = 0;
  }

  #isTrusted(file: SourceFile, limits: ReadLimits): boolean {
    return this.#scope !== "all" && !this.#scope.has(file) && file.effective !== undefined &&
      file.bytes !== undefined && checkSize(file.bytes.length, limits) === undefined;
  }

  #add(file: ConfigFile, main: boolean): SourceFile {
    const { name } = file;
    const [replaced, spare] = [this.#files.get(name), this.#spare.get(name)];
    const source = spare?.main === main
      ? spare
      : new SourceFile(file, main, this.#context, this.#seeds.get(name), this.#endingOf?.(name));
    this.#spare.delete(name);
    this.#files.set(name, source);
    this.#undo?.push(() => {
      if (replaced === undefined) this.#files.delete(name);
      else this.#files.set(name, replaced);
      this.#spare.set(name, source);
    });
    return source;
  }
}
