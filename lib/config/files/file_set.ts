/**
 * The files of a configuration over time, each read once a load.
 *
 * @module
 */
import { resolve } from "node:path";
import type { ConfigFile } from "./files.ts";
import { stampOf, type TokenBucket } from "./read_file.ts";
import type { SeedRecords } from "../worker/seed.ts";
import { type FileSeed, type ReadContext, SourceFile } from "../source_file.ts";

/** How a file is taken. */
export interface TakeOptions {
  /** Whether it is one of `--config`'s own. */
  readonly main: boolean;
  /** Bytes that it may have. */
  readonly limit: number;
  /** Bytes that all files taken in this load may have together. */
  readonly total: number;
}

/** Files whose content was found unchanged, each with its stamp from before it was read. */
export type Stamps = ReadonlyMap<SourceFile, string | undefined>;

/** The files of a configuration. */
export class FileSet {
  readonly #context: ReadContext;
  readonly #files = new Map<string, SourceFile>();
  /** Of the files that were taken in this load, or in the last one. */
  readonly #allowances = new Map<SourceFile, TokenBucket>();
  /** Bytes of the files taken in this load. */
  #taken = 0;
  #stamps: Stamps | undefined;
  #seeds: ReadonlyMap<string, FileSeed> = new Map();

  constructor(context: ReadContext) {
    this.#context = context;
  }

  /** What was last published of each file: counts for files that the next load meets. */
  seed({ services, manifests }: SeedRecords): void {
    const ours = Map.groupBy(services, ({ file }) => file);
    const objects = Map.groupBy(manifests, ({ file }) => file);
    const files = new Set([...ours.keys(), ...objects.keys()]);
    this.#seeds = new Map(Array.from(files, (file) => [file, {
      services: (ours.get(file) ?? []).map(({ service }) => service),
      manifests: (objects.get(file) ?? []).map(({ object }) => object),
    }]));
  }

  /** Number of files. */
  get size(): number {
    return this.#files.size;
  }

  /** The files. */
  [Symbol.iterator](): IterableIterator<SourceFile> {
    return this.#files.values();
  }

  /** Begins a load: every file is read anew when it is taken, but for those that have these stamps still. */
  begin(stamps?: Stamps): void {
    this.#stamps = stamps;
    this.#allowances.clear();
    this.#taken = 0;
  }

  /** The file, as it is now. */
  take(file: ConfigFile, { main, limit, total }: TakeOptions): SourceFile {
    const known = this.#files.get(file.name);
    // A stored file that was missing is assumed to be an included one until it appears.
    const source = known?.main === main ? known : this.#add(file, main);
    if (!this.#allowances.has(source)) {
      const allowance = { file: limit, left: total - this.#taken };
      this.#allowances.set(source, allowance);
      source.refresh(allowance, this.#stamps?.get(source));
      this.#taken += source.bytes?.length ?? 0;
    }
    return source;
  }

  /** Known or stored files that are not among `present`. */
  others(folder: string, present: readonly SourceFile[]): SourceFile[] {
    for (const name of this.#seeds.keys()) {
      if (!this.#files.has(name)) this.#add({ name, path: resolve(folder, name) }, false);
    }
    return [...new Set(this.#files.values()).difference(new Set(present))];
  }

  /** Ends a load: keeps these files, forgets the others and the seed. */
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

  /** Those of the files that were taken which are as they were last read. */
  unchanged(): Stamps {
    const stamps = new Map<SourceFile, string | undefined>();
    for (const [file, allowance] of this.#allowances) {
      const stamp = stampOf(file.path);
      if (!file.differs(allowance)) stamps.set(file, stamp);
    }
    return stamps;
  }

  /** Whether any of the files that were taken differs from what was last read of it. */
  differs(): boolean {
    return [...this.#allowances].some(([file, allowance]) => file.differs(allowance));
  }

  #add(file: ConfigFile, main: boolean): SourceFile {
    const source = new SourceFile(file, main, this.#context, this.#seeds.get(file.name));
    this.#files.set(file.name, source);
    return source;
  }
}
