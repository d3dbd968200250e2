/**
 * Loads a configuration: reads its files, then validates and converts what changed. It remembers
 * the previous state, so that a broken file never removes anything.
 */
import type { Finding } from "../../base/model/finding.ts";
import type { FileSummary } from "../../base/model/fleet.ts";
import { shortHostDomain } from "../../base/model/full_host.ts";
import type { Settings } from "../../base/model/settings.ts";
import { CauseFinder } from "./causes.ts";
import { SentState } from "./worker/changes.ts";
import type { Converter } from "./converter.ts";
import { decide, type Decision, type DecisionInput } from "./decide.ts";
import { DEFAULT_FILE_LIMIT } from "./settings/limits.ts";
import {
  ANY_INPUT,
  deferRemovals,
  type EffectiveContent,
  findJustDeleted,
} from "./deferred_removals.ts";
import { type Draft, draftOf } from "./draft.ts";
import { type ConfigDigest, digestOf } from "./files/digest.ts";
import { type Environment, processEnvironment } from "./settings/expand.ts";
import { textDigestOf } from "./files/text_digest.ts";
import type { Capture } from "./files/capture.ts";
import { summariesOf } from "./file_summary.ts";
import { FileSet } from "./files/file_set.ts";
import type { Root } from "./files/files.ts";
import { FileLayout } from "./files/layout.ts";
import { PollPlan, type Turn, WHOLE } from "./files/poll_plan.ts";
import { boundFindings, locateFindings } from "./findings.ts";
import { findInputs } from "./inputs.ts";
import type { LoadResult, Seed } from "./worker/messages.ts";
import { pathsOf } from "./cross_file_checks.ts";
import type { LoadedManifest } from "./services/manifests.ts";
import { hasVanished } from "./files/missing_files.ts";
import { endingsOf, lackingOf, unfinishedOf, unusableResult } from "./load_result.ts";
import { draftWithoutHarm } from "./refused_changes.ts";
import { tryShortcut } from "./shortcut.ts";
import type { Path } from "../../base/util/value_path.ts";
import { recordsOf } from "./worker/seed.ts";
import type { SettingsInput } from "./settings/schema.ts";
import { type FileContent, isError, type ReadContext, type SourceFile } from "./source_file.ts";
import { parseSize } from "./settings/units.ts";
import type { Events, Writes } from "./watch/watch_messages.ts";
import type { WriteTracker } from "./watch/write_tracker.ts";
import type { LoadedService } from "./services/loaded_service.ts";

export interface ReaderOptions {
  readonly converter: Converter;
  /** Resolves `${NAME}`. Default: the process environment. */
  readonly environment?: Environment;
  /** The default of `instance`. Default: the host name. */
  readonly hostName?: string | undefined;
  /** If absent, no file waits for its writer, and none counts as renamed into place. */
  readonly writes?: WriteTracker;
  /** The content of pipes, which the caller has read, by the path that stands for each. */
  readonly piped?: ReadContext["piped"];
  readonly earlier?: DecisionInput["earlier"];
}

/** The settings of one file, as written. */
export interface WrittenSettings {
  /** The path of the file. */
  readonly file: string;
  /** The path of the settings' document in the file. */
  readonly path: NonNullable<Finding["path"]>;
  readonly settings: SettingsInput;
  readonly unexpanded?: FileContent["unexpanded"];
}

export interface LoadOptions extends Partial<Events> {
  /** Returned unchanged in the result. */
  readonly id?: number;
  /** Whether to return the complete state instead of the changes since the last result. */
  readonly full?: boolean;
  /** The files to load in place of those on disk. Only for the first load. */
  readonly capture?: Capture | undefined;
}

/** Size limit of each `--config` file, in bytes. Fixed because these files set `limits.file`. */
export const MAIN_FILE_LIMIT: number = parseSize(DEFAULT_FILE_LIMIT)!;

/** Loads one configuration repeatedly, on one thread. Never throws because of a file's content. */
export class ConfigReader {
  readonly #inputs: readonly string[];
  readonly #context: ReadContext;
  readonly #converter: Converter;
  readonly #hostName: string;
  readonly #files: FileSet;
  readonly #sent = new SentState();
  readonly #causes = new CauseFinder();
  readonly #writes: WriteTracker | undefined;
  readonly #earlier: DecisionInput["earlier"];
  /** The settings in effect, or those of the seed. */
  #settings: Settings | undefined;
  #goodInclude: readonly string[] | undefined;
  /** The files that supplied the seed, and its `include`. Kept until the first error-free load. */
  #stored: { readonly files: ReadonlySet<string>; readonly include: string } | undefined;
  readonly #polls = new PollPlan();
  /** The load in effect. */
  #last: Draft | undefined;
  /** The load that waits for {@link accept} or {@link discard}. */
  #early: (Draft & { readonly writes: Writes; readonly start: number }) | undefined;
  #folder: string | undefined;
  /** The files that the last load found, or the message that says why there are none. */
  #layout: FileLayout | string | undefined;
  /** Whether the next usable result must hold the complete state. */
  #needsFull = true;
  #findings: readonly Finding[] = [];
  /** Built on first use. */
  #paths: ReadonlyMap<LoadedService | LoadedManifest, Path> | undefined;

  /** `config` is the absolute path of a file or folder, or a list of them to read together. */
  constructor(config: string | readonly string[], options: ReaderOptions) {
    const { converter, environment = processEnvironment, hostName = Deno.hostname() } = options;
    this.#inputs = [config].flat();
    this.#context = { converter, environment, piped: options.piped };
    this.#converter = converter;
    this.#hostName = hostName;
    this.#writes = options.writes;
    this.#earlier = options.earlier;
    this.#files = new FileSet(this.#context);
  }

  /** Sets the last published state, the fallback for broken files. Ignored after the first load. */
  seed(seed: Seed): void {
    if (this.#last !== undefined) return;
    this.#settings = seed.settings;
    const records = recordsOf(seed);
    const files = new Set([...records.services, ...records.manifests].map(({ file }) => file));
    this.#stored = { files, include: seed.settings.include.join() };
    this.#files.seed(records, shortHostDomain(seed.settings.defaults), seed.endings);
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

  /** Loads the current state of the files. With complete events, it may read only their files. */
  load(
    { id = 0, full = false, writes = new Map(), isComplete = false, capture }: LoadOptions = {},
  ): LoadResult {
    const start = performance.now();
    if (full) this.#needsFull = true;
    const partial = this.#tryShortcut({ writes, isComplete }, false);
    if (partial !== undefined) return this.#applyShortcut(partial, writes, id, start);
    const root = this.#findRoot(capture);
    if ("severity" in root) {
      this.#layout = root.message;
      return this.#unusable([root], this.#inputs, id, start);
    }
    const input = this.#inputFor(this.#layout = capture?.layout ?? new FileLayout(root));
    this.#files.begin(capture);
    this.#writes?.begin(writes, this.#last === undefined);
    const draft = draftWithoutHarm({
      draft: (refused) => this.#draft(input, refused),
      previous: () => this.#previous(),
      converter: this.#converter,
    });
    this.#polls.loaded(this.#files.size, input.layout.watch, true);
    return this.#apply(draft, id, start);
  }

  /**
   * Prepares a load that does not wait for `push.quiet`, and returns whether that is safe. If so,
   * the next call must be {@link accept} or {@link discard}. Otherwise nothing has changed.
   */
  prepareEarly(events: Events): boolean {
    const start = performance.now();
    const draft = this.#tryShortcut(events, true);
    if (draft === undefined) this.discard();
    else this.#early = { ...draft, writes: events.writes, start };
    return draft !== undefined;
  }

  /** Completes the prepared load. */
  accept(id = 0): LoadResult {
    const { writes, start, ...draft } = this.#early!;
    this.#early = undefined;
    return this.#applyShortcut(draft, writes, id, start);
  }

  /** Forgets the prepared load, and what it has read. */
  discard(): void {
    this.#early = undefined;
    this.#files.undo();
  }

  /** Returns whether anything changed since the last load. Files are compared by content. */
  hasChanged({ files, lists }: Turn = WHOLE): boolean {
    const layout = this.#layout;
    if (typeof layout !== "object") {
      const root = this.#findRoot();
      return !("severity" in root) || root.message !== layout;
    }
    return (lists && !layout.isCurrent(() => this.#readableRoot())) || this.#files.differs(files);
  }

  /** Like {@link hasChanged}, but each call compares only a part of a large configuration. */
  poll(): boolean {
    return this.hasChanged(this.#polls.next());
  }

  /** Hashes the files of the last usable load, as they were read. */
  digest(): ConfigDigest {
    return digestOf(this.#last?.decision.present ?? []);
  }

  /** Like {@link digest}, but covers only the text of the files. */
  textDigest(): string {
    const files = this.#last?.decision.present ?? [];
    return textDigestOf(files.map(({ bytes }) => bytes).filter((bytes) => bytes !== undefined));
  }

  /** Summarizes the content in effect. */
  summaries(): FileSummary[] {
    return summariesOf(this.#choices);
  }

  /** The settings in effect as written, per file. */
  get written(): readonly WrittenSettings[] {
    return this.#choices.flatMap(({ file, content: { settings, unexpanded, servicesPath } }) =>
      settings === undefined
        ? []
        : [{ file: file.path, path: servicesPath.slice(0, -1), settings, unexpanded }]
    );
  }

  /** Returns the findings of the last load with line and column. */
  locate(): readonly Finding[] {
    return this.addPositions(this.#findings);
  }

  /** Adds line and column to findings about the last load, if their paths can be located. */
  addPositions(findings: readonly Finding[]): readonly Finding[] {
    const byPath = new Map([...this.#files].map((file) => [file.path, file]));
    return locateFindings(findings, (path) => byPath.get(path)?.bytes);
  }

  get #choices(): readonly EffectiveContent[] {
    return this.#last?.decision.choices ?? [];
  }

  #inputFor(layout: FileLayout): DecisionInput {
    return {
      layout,
      files: this.#files,
      converter: this.#converter,
      hostName: this.#hostName,
      environment: this.#context.environment,
      mainLimit: MAIN_FILE_LIMIT,
      previous: this.#settings,
      previousKeys: this.#last?.decision.settingKeys ?? new Set(),
      goodInclude: this.#goodInclude,
      writes: this.#writes,
      earlier: this.#earlier,
    };
  }

  #draft(input: DecisionInput, refused: ReadonlySet<SourceFile>): Draft {
    const decided = decide(input, refused);
    const deleted = findJustDeleted(this.#choices, decided, this.#writes);
    const staying = refused.union(deleted);
    const deferred = deferRemovals(() => this.#previous(), decided, staying, this.#converter);
    const awaited = deferred.flatMap(({ file }) =>
      deleted.has(file) ? [[file, deleted.get(file)!] as const] : []
    );
    const decision = {
      ...decided,
      choices: [...deferred, ...decided.choices],
      unfinished: new Map([...decided.unfinished, ...awaited]),
    };
    return draftOf(input, decision, deferred, this.#writes !== undefined);
  }

  #tryShortcut(events: Events, isEarly: boolean): Draft | undefined {
    const last = this.#last;
    // The layouts differ if the last load was unusable.
    if (last === undefined || last.layout !== this.#layout || this.#needsFull) return undefined;
    const relist = () => {
      const root = this.#readableRoot();
      return root && last.layout.relisted(root);
    };
    return tryShortcut({ events, isEarly, last, input: this.#inputFor(last.layout), relist });
  }

  #applyShortcut(draft: Draft, writes: Writes, id: number, start: number): LoadResult {
    this.#layout = draft.layout;
    this.#writes?.begin(writes, false);
    for (const file of this.#files.reread) this.#writes?.note(file);
    this.#polls.loaded(this.#files.size, draft.layout.watch, false);
    return this.#apply(draft, id, start);
  }

  /** Puts a draft into effect, if it is usable. */
  #apply(draft: Draft, id: number, start: number): LoadResult {
    const { decision, deferred, findings, layout: { watch } } = draft;
    const contents = decision.choices.map(({ content }) => content);
    const services = contents.reduce((sum, { services }) => sum + services.length, 0);
    const manifests = contents.reduce((sum, { manifests }) => sum + manifests.length, 0);
    const isEmpty = services + manifests === 0;
    const ok = !findings.some(isError);
    // With only errors and no previous state, do not publish an empty set of services.
    const hasOnlyErrors = isEmpty && this.#settings === undefined && !ok;
    // At startup, stored settings must not replace a file that is still being written.
    const mustWait = this.#last === undefined && decision.unfinished.size > 0;
    if (decision.settings === undefined || hasOnlyErrors || mustWait) {
      return { ...this.#unusable(findings, watch, id, start), ...unfinishedOf(decision) };
    }
    const vanished = this.#hasVanished(decision, isEmpty);
    if (ok && deferred.length === 0) this.#stored = undefined;
    const lacking = lackingOf(decision);
    this.#commit(draft);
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
      kept: decision.choices.slice(deferred.length).filter(({ current }) => !current)
        .map(({ file }) => file.name),
      ...unfinishedOf(decision),
      ...lacking,
      ...(vanished && { vanished }),
      settings: decision.settings,
      endings: endingsOf(decision),
      changes: this.#sent.changes(contents),
      causes: this.#causes.next(decision.choices, decision.settings),
      watch,
      stats: {
        files: this.#files.size,
        filesParsed: this.#files.takeParses(),
        services,
        manifests,
        parseMs: draft.decidedAt - start,
        totalMs: performance.now() - start,
      },
    };
  }

  #findRoot(capture?: Capture): Root | Finding {
    const root = capture?.layout.root ?? findInputs(this.#inputs, this.#context, MAIN_FILE_LIMIT);
    if (!("severity" in root)) this.#folder = root.folder;
    return root;
  }

  #readableRoot(): Root | undefined {
    const root = this.#findRoot();
    return "severity" in root ? undefined : root;
  }

  /** Returns the content in effect before this load, or that of the seed. */
  #previous(): readonly EffectiveContent[] {
    if (this.#last !== undefined) return this.#choices;
    return [...this.#files].flatMap((file) =>
      file.effective === undefined
        ? []
        : [{ file, content: file.effective, current: false, waitsFor: ANY_INPUT }]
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

  #commit(draft: Draft): void {
    const { choices, present, settings, include, includeFailed } = draft.decision;
    for (const { file, content, current } of choices) if (current) file.commit(content);
    this.#files.end(present);
    this.#last = draft;
    this.#paths = undefined;
    this.#settings = settings;
    if (!includeFailed) this.#goodInclude = include;
  }

  #unusable(
    findings: readonly Finding[],
    watch: readonly string[],
    id: number,
    start: number,
  ): LoadResult {
    this.#findings = boundFindings(findings);
    for (const file of this.#files) file.release();
    return unusableResult(id, this.#findings, watch, {
      files: this.#files.size,
      filesParsed: this.#files.takeParses(),
      totalMs: performance.now() - start,
    });
  }
}
