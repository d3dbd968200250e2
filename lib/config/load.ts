/**
 * Loads a configuration: reads its files, then validates and converts what changed. It remembers
 * the previous state, so that a broken file never removes anything.
 */
import { existsSync } from "node:fs";
import type { Finding } from "../model/finding.ts";
import { shortHostDomain } from "../model/full_host.ts";
import type { Settings } from "../model/settings.ts";
import { CauseFinder } from "./causes.ts";
import { SentState } from "./worker/changes.ts";
import type { Converter } from "./converter.ts";
import { decide, type Decision, lackingOf } from "./decide.ts";
import { DEFAULT_FILE_LIMIT } from "./settings/limits.ts";
import {
  ANY_INPUT,
  deferRemovals,
  describeDeferred,
  type EffectiveContent,
} from "./deferred_removals.ts";
import { type ConfigDigest, digestOf } from "./files/digest.ts";
import { type Environment, processEnvironment } from "./settings/expand.ts";
import { FileSet, type Stamps } from "./files/file_set.ts";
import { findIncluded, type Included, type Root } from "./files/files.ts";
import { boundFindings, locateFindings } from "./findings.ts";
import { findInputs } from "./inputs.ts";
import type { LoadResult, Seed } from "./worker/messages.ts";
import { checkAcrossFiles, pathsOf } from "./cross_file_checks.ts";
import type { LoadedManifest } from "./services/manifests.ts";
import { hasVanished } from "./files/missing_files.ts";
import { unreadSubfolders } from "./files/subfolders.ts";
import { describeSkipped } from "./skipped.ts";
import { decode } from "./yaml/encoding.ts";
import type { Path } from "./problem.ts";
import { recordsOf } from "./worker/seed.ts";
import type { SettingsInput } from "./settings/schema.ts";
import type { LoadedService } from "./services/services.ts";
import { isError, type ReadContext, type SourceFile } from "./source_file.ts";
import { parseSize } from "./settings/units.ts";
import type { Writes } from "./watch/watch_messages.ts";
import type { WriteTracker } from "./watch/write_tracker.ts";

export interface ReaderOptions {
  readonly converter: Converter;
  /** Resolves `${NAME}`. Default: the process environment. */
  readonly environment?: Environment;
  /** The default of `instance`. Default: the host name. */
  readonly hostName?: string | undefined;
  /** If absent, every file is assumed to be completely written. */
  readonly writes?: WriteTracker;
  /** The content of pipes, which the caller has read, by the path that stands for each. */
  readonly piped?: ReadContext["piped"];
}

/** The settings of one file, as written. */
export interface WrittenSettings {
  /** The path of the file. */
  readonly file: string;
  readonly settings: SettingsInput;
}

export interface LoadOptions {
  /** Returned unchanged in the result. */
  readonly id?: number;
  /** Whether to return the complete state instead of the changes since the last result. */
  readonly full?: boolean;
  /** File system events since the last load. */
  readonly writes?: Writes | undefined;
}

/** Size limit of each `--config` file, in bytes. Fixed because these files set `limits.file`. */
export const MAIN_FILE_LIMIT: number = parseSize(DEFAULT_FILE_LIMIT)!;

/**
 * The maximum number of read-aheads per load; one save causes two events. During a burst of edits
 * further read-aheads would be wasted, so the load reads all files instead.
 */
const MAX_READ_AHEADS = 2;

/** Loads one configuration repeatedly, on one thread. Never throws because of a file's content. */
export class ConfigReader {
  readonly #inputs: readonly string[];
  readonly #context: ReadContext;
  readonly #converter: Converter;
  readonly #hostName: string;
  readonly #environment: Environment;
  readonly #files: FileSet;
  readonly #sent = new SentState();
  readonly #causes = new CauseFinder();
  readonly #writes: WriteTracker | undefined;
  /** The settings in effect, or those of the seed. */
  #settings: Settings | undefined;
  #settingKeys: ReadonlySet<string> = new Set();
  #goodInclude: readonly string[] | undefined;
  /** The files that supplied the seed, and its `include`. Kept until the first error-free load. */
  #stored: { readonly files: ReadonlySet<string>; readonly include: string } | undefined;
  #present: readonly SourceFile[] = [];
  /** Valid only for the next load. */
  #readAhead: Stamps | undefined;
  #readAheadCount = 0;
  #loaded = false;
  #folder: string | undefined;
  #include: readonly string[] = [];
  #layoutKey: string | undefined;
  /** Whether the next usable result must hold the complete state. */
  #needsFull = true;
  #findings: readonly Finding[] = [];
  #choices: readonly EffectiveContent[] = [];
  /** Built on first use. */
  #paths: ReadonlyMap<LoadedService | LoadedManifest, Path> | undefined;
  #written: readonly WrittenSettings[] = [];

  /** `config` is the absolute path of a file or folder, or a list of them to read together. */
  constructor(config: string | readonly string[], options: ReaderOptions) {
    const { converter, environment = processEnvironment, hostName = Deno.hostname() } = options;
    this.#inputs = [config].flat();
    this.#context = { converter, environment, piped: options.piped };
    this.#converter = converter;
    this.#hostName = hostName;
    this.#environment = environment;
    this.#writes = options.writes;
    this.#files = new FileSet(this.#context);
  }

  /** Sets the last published state, the fallback for broken files. Ignored after the first load. */
  seed(seed: Seed): void {
    if (this.#loaded) return;
    this.#settings = seed.settings;
    const records = recordsOf(seed);
    const files = new Set([...records.services, ...records.manifests].map(({ file }) => file));
    this.#stored = { files, include: seed.settings.include.join() };
    this.#files.seed(records, shortHostDomain(seed.settings.defaults));
    this.#causes.seed(records, seed.settings);
  }

  /** The absolute base of relative paths and file names. Undefined until the inputs are found. */
  get folder(): string | undefined {
    return this.#folder;
  }

  /** The services in effect. */
  get services(): readonly LoadedService[] {
    return this.#choices.flatMap(({ content }) => content.services);
  }

  /** The manifest objects in effect. */
  get manifests(): readonly LoadedManifest[] {
    return this.#choices.flatMap(({ content }) => content.manifests.map(({ value }) => value));
  }

  /**
   * Returns the path of a service or object in its file, or undefined unless the file is current.
   */
  pathOf(loaded: LoadedService | LoadedManifest): Path | undefined {
    this.#paths ??= new Map(this.#choices.flatMap(pathsOf));
    return this.#paths.get(loaded);
  }

  /** Loads the current state of the files. */
  load({ id = 0, full = false, writes = new Map() }: LoadOptions = {}): LoadResult {
    const start = performance.now();
    const stamps = this.#readAhead;
    this.#readAhead = undefined;
    this.#readAheadCount = 0;
    if (full) this.#needsFull = true;
    const root = this.#findRoot();
    if ("severity" in root) {
      this.#layoutKey = root.message;
      return this.#unusable([root], this.#inputs, { id, start });
    }
    this.#files.begin(stamps);
    this.#writes?.begin(writes, !this.#loaded);
    const decided = decide({
      root,
      files: this.#files,
      converter: this.#converter,
      hostName: this.#hostName,
      environment: this.#environment,
      mainLimit: MAIN_FILE_LIMIT,
      previous: this.#settings,
      previousKeys: this.#settingKeys,
      goodInclude: this.#goodInclude,
      writes: this.#writes,
    });
    const deleted = this.#justDeleted(decided);
    const deferred = deferRemovals(() => this.#previous(), decided, deleted, this.#converter);
    const awaited = deferred.flatMap(({ file }) =>
      deleted.has(file) ? [[file, deleted.get(file)!] as const] : []
    );
    const decision = {
      ...decided,
      choices: [...deferred, ...decided.choices],
      unfinished: new Map([...decided.unfinished, ...awaited]),
    };
    const parsed = performance.now();
    const { include, included } = decision;
    this.#include = include;
    this.#layoutKey = layoutKeyOf(root, included);
    const watch = [...new Set([...root.watch, ...included.watch])];
    const findings = [
      ...decision.findings,
      ...deferred.filter(({ waitsFor }) => waitsFor !== undefined).map(describeDeferred),
      ...checkAcrossFiles(decision, this.#converter),
      ...describeSkipped(decision.choices),
      // A rejected main file may include the subfolders.
      ...(decision.refused.some(({ main }) => main) ? [] : unreadSubfolders(root, included)),
    ];
    const isEmpty = decision.choices.every(({ content: { services, manifests } }) =>
      services.length + manifests.length === 0
    );
    // With only errors and no previous state, do not publish an empty set of services.
    const hasOnlyErrors = isEmpty && this.#settings === undefined && findings.some(isError);
    // At startup, stored settings must not replace a file that is still being written.
    const mustWait = !this.#loaded && decision.unfinished.size > 0;
    if (decision.settings === undefined || hasOnlyErrors || mustWait) {
      return { ...this.#unusable(findings, watch, { id, start }), ...unfinishedOf(decision) };
    }
    const ok = !findings.some(isError);
    const vanished = this.#hasVanished(decision, isEmpty);
    if (ok && deferred.length === 0) this.#stored = undefined;
    const lacking = lackingOf(decision);
    this.#commit(decision);
    const contents = decision.choices.map(({ content }) => content);
    const isFull = this.#needsFull;
    if (isFull) this.#sent.clear();
    this.#needsFull = false;
    this.#findings = boundFindings(findings);
    return {
      kind: "loaded",
      id,
      ok,
      usable: true,
      full: isFull,
      findings: this.#findings,
      kept: decided.choices.filter(({ current }) => !current).map(({ file }) => file.name),
      ...unfinishedOf(decision),
      ...(lacking.length > 0 && { lacking }),
      ...(vanished && { vanished }),
      settings: decision.settings,
      changes: this.#sent.changes(contents),
      causes: this.#causes.next(decision.choices, decision.settings),
      watch,
      stats: {
        files: this.#files.size,
        filesParsed: this.#takeParses(),
        services: contents.reduce((sum, { services }) => sum + services.length, 0),
        manifests: contents.reduce((sum, { manifests }) => sum + manifests.length, 0),
        parseMs: parsed - start,
        totalMs: performance.now() - start,
      },
    };
  }

  /**
   * Compares the content of the files in advance, so that the next load reads only those that
   * differ or were touched since. Call it again for every change event before that load.
   */
  readAhead(): void {
    this.#readAhead = ++this.#readAheadCount > MAX_READ_AHEADS
      ? undefined
      : this.#files.unchanged();
  }

  /** Returns whether anything changed since the last load. Files are compared by content. */
  hasChanged(): boolean {
    const root = this.#findRoot();
    if ("severity" in root) return this.#layoutKey !== root.message;
    const layoutKey = layoutKeyOf(root, findIncluded(this.#include, root));
    return this.#layoutKey !== layoutKey || this.#files.differs();
  }

  /** Hashes the files of the last usable load, as they were read. */
  digest(): ConfigDigest {
    return digestOf(this.#present);
  }

  /** The settings in effect as written, per file. */
  get written(): readonly WrittenSettings[] {
    return this.#written;
  }

  /** Returns the findings of the last load with line and column. */
  locate(): readonly Finding[] {
    return this.addPositions(this.#findings);
  }

  /** Adds line and column to findings about the last load, if their paths can be located. */
  addPositions(findings: readonly Finding[]): readonly Finding[] {
    const byPath = new Map([...this.#files].map((file) => [file.path, file]));
    return locateFindings(findings, (path) => {
      const bytes = byPath.get(path)?.bytes;
      if (bytes === undefined) return undefined;
      const decoded = decode(bytes);
      return "text" in decoded ? decoded.text : undefined;
    });
  }

  #findRoot(): Root | Finding {
    const root = findInputs(this.#inputs, this.#context, MAIN_FILE_LIMIT);
    if (!("severity" in root)) this.#folder = root.folder;
    return root;
  }

  /** Returns the content in effect before this load, or that of the seed. */
  #previous(): readonly EffectiveContent[] {
    if (this.#loaded) return this.#choices;
    return [...this.#files].flatMap((file) =>
      file.effective === undefined
        ? []
        : [{ file, content: file.effective, current: false, waitsFor: ANY_INPUT }]
    );
  }

  /** Returns deleted files that may soon be rewritten, with the milliseconds left to wait. */
  #justDeleted({ present, included }: Decision): ReadonlyMap<SourceFile, number> {
    const missing = new Set(this.#choices.map(({ file }) => file)).difference(new Set(present));
    const deleted = missing.values().filter(({ name, path }) =>
      included.covers(name) && !existsSync(path)
    );
    return new Map(
      deleted.map((file) => [file, this.#writes?.remainingDeleted(file) ?? 0] as const)
        .filter(([, wait]) => wait > 0),
    );
  }

  /** Returns whether stored files vanished. Each is reported once, by the load that drops it. */
  #hasVanished({ choices, include, included }: Decision, isEmpty: boolean): boolean {
    const stored = this.#stored;
    if (stored === undefined) return false;
    const gone = stored.files.difference(new Set(choices.map(({ file }) => file.name)));
    this.#stored = { ...stored, files: stored.files.difference(gone) };
    const includeChanged = stored.include !== include.join();
    return hasVanished({ gone: [...gone], included, includeChanged, isEmpty });
  }

  #commit({ choices, present, settingKeys, settings, include, includeFailed }: Decision): void {
    for (const { file, content, current } of choices) if (current) file.commit(content);
    this.#files.end(present);
    this.#loaded = true;
    this.#settingKeys = settingKeys;
    this.#choices = choices;
    this.#paths = undefined;
    this.#written = choices.flatMap(({ file, content: { settings } }) =>
      settings === undefined ? [] : [{ file: file.path, settings }]
    );
    this.#present = present;
    this.#settings = settings;
    if (!includeFailed) this.#goodInclude = include;
  }

  #unusable(
    findings: readonly Finding[],
    watch: readonly string[],
    { id, start }: { readonly id: number; readonly start: number },
  ): LoadResult {
    this.#findings = boundFindings(findings);
    for (const file of this.#files) file.release();
    const totalMs = performance.now() - start;
    return {
      kind: "loaded",
      id,
      ok: false,
      usable: false,
      full: false,
      findings: this.#findings,
      kept: [],
      changes: [],
      causes: [],
      watch,
      stats: {
        files: this.#files.size,
        filesParsed: this.#takeParses(),
        services: 0,
        manifests: 0,
        parseMs: totalMs,
        totalMs,
      },
    };
  }

  #takeParses(): number {
    let parses = 0;
    for (const file of this.#files) {
      parses += file.parses;
      file.parses = 0;
    }
    return parses;
  }
}

function unfinishedOf({ unfinished }: Decision): Pick<LoadResult, "unfinished"> {
  if (unfinished.size === 0) return {};
  const files = Array.from(unfinished.keys(), ({ name }) => name);
  return { unfinished: { files, wait: Math.ceil(Math.min(...unfinished.values())) } };
}

/** Returns a key for the list of files and the problems of `include`. */
function layoutKeyOf({ files }: Root, included: Included): string {
  return JSON.stringify([files, included.files, included.problems]);
}
