/**
 * Loads a configuration: reads its files, checks and converts what changed, and says what is in effect
 * now. Knows what was in effect before, so that nothing that is broken takes anything away.
 *
 * @module
 */
import { existsSync } from "node:fs";
import type { Finding } from "../model/finding.ts";
import type { Settings } from "../model/settings.ts";
import { CauseFinder } from "./causes.ts";
import { SentState } from "./worker/changes.ts";
import type { Converter } from "./converter.ts";
import { decide, type Decision } from "./decide.ts";
import { DEFAULT_FILE_LIMIT } from "./settings/limits.ts";
import { ANY_INPUT, deferRemovals, describeDeferred, type InEffect } from "./deferred_removals.ts";
import { type ConfigDigest, digestOf } from "./files/digest.ts";
import { type Environment, processEnvironment } from "./settings/expand.ts";
import { FileSet, type Stamps } from "./files/file_set.ts";
import { findIncluded, findRoot, type Included, type Root, RootError } from "./files/files.ts";
import { boundFindings, locateFindings } from "./findings.ts";
import type { LoadResult, Seed } from "./worker/messages.ts";
import { lookTogether, pathsOf } from "./look_together.ts";
import type { LoadedManifest } from "./services/manifests.ts";
import { hasVanished } from "./files/missing_files.ts";
import { decode } from "./yaml/parse.ts";
import type { Path } from "./problem.ts";
import { recordsOf } from "./worker/seed.ts";
import type { SettingsInput } from "./settings/schema.ts";
import type { LoadedService } from "./services/services.ts";
import { isError, type SourceFile } from "./source_file.ts";
import { parseSize } from "./settings/units.ts";
import type { Writes } from "./watch/watch_messages.ts";
import type { WriteTracker } from "./watch/write_tracker.ts";

/** What a reader works with. */
export interface ReaderOptions {
  readonly converter: Converter;
  /** Where `${NAME}` is looked up. Default: the environment of the process. */
  readonly environment?: Environment;
  /** `instance` where none is written. Default: the host's name. */
  readonly hostName?: string | undefined;
  /** Default: every file is taken to be complete. */
  readonly writes?: WriteTracker;
}

/** What a file says besides services. */
export interface WrittenSettings {
  /** Its path. */
  readonly file: string;
  readonly settings: SettingsInput;
}

/** Options of a load. */
export interface LoadOptions {
  /** Comes back with the result. */
  readonly id?: number;
  /** Forget what was given before: the result holds everything. */
  readonly full?: boolean;
  /** File system events since the last load. */
  readonly writes?: Writes | undefined;
}

/** Bytes of each of `--config`'s own files: they say the bound of the others, so theirs is fixed. */
export const MAIN_FILE_LIMIT = parseSize(DEFAULT_FILE_LIMIT)!;

/** Most times that files are read ahead for one load: one save gives two signs. In a storm of edits each would be in vain, and the load reads all. */
const READS_AHEAD = 2;

/** Reads one configuration, again and again. For one thread; never throws for what files hold. */
export class ConfigReader {
  readonly #config: string;
  readonly #converter: Converter;
  readonly #hostName: string;
  readonly #files: FileSet;
  readonly #sent = new SentState();
  readonly #causes = new CauseFinder();
  readonly #writes: WriteTracker | undefined;
  /** The settings in effect, or those of the seed. */
  #settings: Settings | undefined;
  #settingKeys: ReadonlySet<string> = new Set();
  #goodInclude: readonly string[] | undefined;
  /** The files that supplied the seed, and its `include`; until the first load without errors. */
  #stored: { readonly files: ReadonlySet<string>; readonly include: string } | undefined;
  #present: readonly SourceFile[] = [];
  /** For the next load alone. */
  #readAhead: Stamps | undefined;
  #readsAhead = 0;
  #loaded = false;
  #include: readonly string[] = [];
  #shape: string | undefined;
  /** Whether the next result that is usable has to hold everything. */
  #owesAll = true;
  #findings: readonly Finding[] = [];
  #choices: readonly InEffect[] = [];
  /** Made when first asked for. */
  #paths: ReadonlyMap<LoadedService | LoadedManifest, Path> | undefined;
  #written: readonly WrittenSettings[] = [];

  /** `config` is a file or folder, absolute. */
  constructor(config: string, options: ReaderOptions) {
    const { converter, environment = processEnvironment, hostName = Deno.hostname() } = options;
    this.#config = config;
    this.#converter = converter;
    this.#hostName = hostName;
    this.#writes = options.writes;
    this.#files = new FileSet({ converter, environment });
  }

  /** What was last published: what broken files fall back to. Counts before the first load. */
  seed(seed: Seed): void {
    if (this.#loaded) return;
    this.#settings = seed.settings;
    const records = recordsOf(seed);
    const files = new Set([...records.services, ...records.manifests].map(({ file }) => file));
    this.#stored = { files, include: seed.settings.include.join() };
    this.#files.seed(records);
    this.#causes.seed(records, seed.settings);
  }

  /** The services in effect. */
  get services(): readonly LoadedService[] {
    return this.#choices.flatMap(({ content }) => content.services);
  }

  /** The objects of manifests in effect. */
  get manifests(): readonly LoadedManifest[] {
    return this.#choices.flatMap(({ content }) => content.manifests.map(({ value }) => value));
  }

  /** Path of a service or object in its file; undefined where the file does not hold it any more. */
  pathOf(loaded: LoadedService | LoadedManifest): Path | undefined {
    this.#paths ??= new Map(this.#choices.flatMap(pathsOf));
    return this.#paths.get(loaded);
  }

  /** Loads the configuration as it is now. */
  load({ id = 0, full = false, writes = new Map() }: LoadOptions = {}): LoadResult {
    const start = performance.now();
    const stamps = this.#readAhead;
    this.#readAhead = undefined;
    this.#readsAhead = 0;
    if (full) this.#owesAll = true;
    const root = this.#findRoot();
    if ("severity" in root) {
      this.#shape = root.message;
      return this.#unusable([root], [this.#config], { id, start });
    }
    this.#files.begin(stamps);
    this.#writes?.begin(writes, !this.#loaded);
    const decided = decide({
      root,
      files: this.#files,
      converter: this.#converter,
      hostName: this.#hostName,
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
    this.#shape = shapeOf(root, included);
    const watch = [...new Set([...root.watch, ...included.watch])];
    const findings = [
      ...decision.findings,
      ...deferred.filter(({ waitsFor }) => waitsFor !== undefined).map(describeDeferred),
      ...lookTogether(decision, this.#converter),
    ];
    const isEmpty = decision.choices.every(({ content: { services, manifests } }) =>
      services.length + manifests.length === 0
    );
    // Nothing but mistakes, and nothing before: that is no reason to tell sinks that there are no services.
    const hopeless = isEmpty && this.#settings === undefined && findings.some(isError);
    // At a start the stored settings must not stand in for a file that is about to be complete.
    const waits = !this.#loaded && decision.unfinished.size > 0;
    if (decision.settings === undefined || hopeless || waits) {
      return { ...this.#unusable(findings, watch, { id, start }), ...unfinishedOf(decision) };
    }
    const ok = !findings.some(isError);
    const vanished = this.#hasVanished(decision, isEmpty);
    if (ok && deferred.length === 0) this.#stored = undefined;
    const lacking = lackingOf(decision);
    this.#commit(decision);
    const contents = decision.choices.map(({ content }) => content);
    const everything = this.#owesAll;
    if (everything) this.#sent.clear();
    this.#owesAll = false;
    this.#findings = boundFindings(findings);
    return {
      kind: "loaded",
      id,
      ok,
      usable: true,
      full: everything,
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
   * Compares the files by content now, so that the next load need read only those that differ, or that the
   * file system says were touched since. To be called again at every sign of a change before that load.
   */
  readAhead(): void {
    this.#readAhead = ++this.#readsAhead > READS_AHEAD ? undefined : this.#files.unchanged();
  }

  /** Whether a load would find anything that differs from the last one; files are compared by content. */
  hasChanged(): boolean {
    const root = this.#findRoot();
    if ("severity" in root) return this.#shape !== root.message;
    const shape = shapeOf(root, findIncluded(this.#include, root));
    return this.#shape !== shape || this.#files.differs();
  }

  /** Hashes the files of the last usable load, as they were read. */
  digest(): ConfigDigest {
    return digestOf(this.#present);
  }

  /** The settings in effect as they are written, each with the path of its file. */
  get written(): readonly WrittenSettings[] {
    return this.#written;
  }

  /** The findings of the last load with line and column. */
  locate(): readonly Finding[] {
    return this.place(this.#findings);
  }

  /** Findings about what was loaded last, with line and column where the files have them. */
  place(findings: readonly Finding[]): readonly Finding[] {
    const byPath = new Map([...this.#files].map((file) => [file.path, file]));
    return locateFindings(findings, (path) => {
      const bytes = byPath.get(path)?.bytes;
      if (bytes === undefined) return undefined;
      const decoded = decode(bytes);
      return "text" in decoded ? decoded.text : undefined;
    });
  }

  #findRoot(): Root | Finding {
    try {
      return findRoot(this.#config);
    } catch (error) {
      if (!(error instanceof RootError)) throw error;
      return {
        severity: "error",
        rule: "config/read",
        message: error.message,
        position: { file: this.#config },
        ...(error.hint === undefined ? {} : { hint: error.hint }),
      };
    }
  }

  /** The content in effect before this load, or that of the seed. */
  #previous(): readonly InEffect[] {
    if (this.#loaded) return this.#choices;
    return [...this.#files].flatMap((file) =>
      file.effective === undefined
        ? []
        : [{ file, content: file.effective, current: false, waitsFor: ANY_INPUT }]
    );
  }

  /** Deleted files that may be about to be written again, with the milliseconds left for that. */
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

  /** Reports each stored file once, in the load that drops it. */
  #hasVanished({ choices, include, included }: Decision, isEmpty: boolean): boolean {
    const stored = this.#stored;
    if (stored === undefined) return false;
    const gone = stored.files.difference(new Set(choices.map(({ file }) => file.name)));
    this.#stored = { ...stored, files: stored.files.difference(gone) };
    const includeChanged = stored.include !== include.join();
    return hasVanished({ gone: [...gone], included, includeChanged, isEmpty });
  }

  /** Puts the decision into effect. */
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

function lackingOf({ refused, includeFailed }: Decision): string[] {
  const files = refused.filter(({ effective }) => effective === undefined).map(({ name }) => name);
  return includeFailed ? [...files, "`include`"] : files;
}

/** Which files there are, and what of `include` is amiss. */
function shapeOf({ files }: Root, included: Included): string {
  return JSON.stringify([files, included.files, included.problems]);
}
