/** Tracks a configuration's files across loads, and reads each file once per load. */
import { resolve } from "node:path";
import { FileMounts } from "./file_mounts.ts";
import type { ConfigFile } from "./files.ts";
import { type ReadLimits, stampOf } from "./read_file.ts";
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

/** Files whose content was found unchanged, each with the stamp taken before it was read. */
export type Stamps = ReadonlyMap<SourceFile, string | undefined>;

export class FileSet {
  readonly mounts = new FileMounts();
  readonly #context: ReadContext;
  readonly #files = new Map<string, SourceFile>();
  /** The size limit of each file read in the current or last load. */
  readonly #limits = new Map<SourceFile, ReadLimits>();
  /** The total bytes read in this load. */
  #bytesRead = 0;
  #stamps: Stamps | undefined;
  #seeds: ReadonlyMap<string, FileSeed> = new Map();

  constructor(context: ReadContext) {
    this.#context = context;
  }

  /**
   * Sets the last published content of each file, for use by the next load. `domain` is the suffix
   * that completed its short hosts.
   */
  seed({ services, manifests }: SeedRecords, domain: string): void {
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

  /** Starts a load. Each file is reread on first access, unless its stamp matches `stamps`. */
  begin(stamps?: Stamps): void {
    this.#stamps = stamps;
    this.#limits.clear();
    this.#bytesRead = 0;
  }

  /** Returns the file, reading it if this load has not done so yet. */
  read(file: ConfigFile, { main, limit, total }: FileReadOptions): SourceFile {
    const known = this.#files.get(file.name);
    // A stored file that was missing is assumed to be an included one until it appears.
    const source = known?.main === main ? known : this.#add(file, main);
    if (!this.#limits.has(source)) {
      const limits = { file: limit, left: total - this.#bytesRead };
      this.#limits.set(source, limits);
      source.refresh(limits, this.#stamps?.get(source));
      this.#bytesRead += source.bytes?.length ?? 0;
    }
    return source;
  }

  /** Returns the known or stored files that are not in `present`. */
  others(folder: string, present: readonly SourceFile[]): SourceFile[] {
    for (const name of this.#seeds.keys()) {
      if (!this.#files.has(name)) this.#add({ name, path: resolve(folder, name) }, false);
    }
    return [...new Set(this.#files.values()).difference(new Set(present))];
  }

  /** Ends a load. Discards the seed and all files except `keep`. */
  end(keep: Iterable<SourceFile>): void {
    const kept = new Set(keep);
    for (const [name, file] of this.#files) {
      if (!kept.has(file)) {
        this.#files.delete(name);
      } else file.release();
    }
    this.#seeds = new Map();
    this.#stamps = undefined;
  }

  /** Returns the files of the last load whose content is unchanged. */
  unchanged(): Stamps {
    const stamps = new Map<SourceFile, string | undefined>();
    for (const [file, limits] of this.#limits) {
      const stamp = stampOf(file.path);
      if (!file.differs(limits)) stamps.set(file, stamp);
    }
    return stamps;
  }

  /** Returns whether the content or mount of any file of the last load has changed. */
  differs(): boolean {
    return this.mounts.differ() || [...this.#limits].some(([file, limits]) => file.differs(limits));
  }

  #add(file: ConfigFile, main: boolean): SourceFile {
    const source = new SourceFile(file, main, this.#context, this.#seeds.get(file.name));
    this.#files.set(file.name, source);
    return source;
  }
}
