/**
 * Selects the content to use for each file: its current content or its last good content. A file is
 * never applied in part.
 *
 * Settings, defaults and conflicts make files depend on each other, so the selection runs in
 * rounds. Each round reverts at least one more file to its last good content, until no errors
 * remain.
 */
import type { Finding } from "../../base/model/finding.ts";
import type { Settings } from "../../base/model/settings.ts";
import { type FileChoice, findFileConflicts } from "./conflicts.ts";
import type { Converter } from "./converter.ts";
import type { FileSet } from "./files/file_set.ts";
import type { Included } from "./files/files.ts";
import type { FileLayout } from "./files/layout.ts";
import { findUnreachable, includeSupplied } from "./files/missing_files.ts";
import { itemsOf, resourceKeysOf } from "./items.ts";
import { crdLimitErrors } from "./kubernetes/crd_limits.ts";
import { findRefusals } from "./kubernetes/refusals.ts";
import { replicaWarnings } from "./kubernetes/replica.ts";
import { type Problem, toFinding } from "./problem.ts";
import type { Environment } from "./settings/expand.ts";
import { SETTING_KEYS, type SettingsInput } from "./settings/schema.ts";
import { normaliseSettings } from "./settings/settings.ts";
import { includedFiles } from "./settings/include.ts";
import { checkPeerReferences } from "./settings/peers.ts";
import { checkPortClashes } from "./port_clashes.ts";
import { type FileContent, isError, type SourceFile } from "./source_file.ts";
import { checkTruncation, type EarlierFiles, INCLUDE_GONE, mayDropKey } from "./truncation.ts";
import type { WriteTracker } from "./watch/write_tracker.ts";

export interface DecisionInput {
  readonly layout: FileLayout;
  readonly files: FileSet;
  readonly converter: Converter;
  readonly hostName: string;
  readonly environment: Environment;
  /** The size limit of each `--config` file, in bytes. */
  readonly mainLimit: number;
  /** The settings in effect or stored. They supply every missing key while a main file is broken. */
  readonly previous: Settings | undefined;
  /** {@link Decision.settingKeys} of the previous load. */
  readonly previousKeys: ReadonlySet<string>;
  /** The last value of `include` that had no error; undefined if this process has not seen one. */
  readonly goodInclude: readonly string[] | undefined;
  /** If undefined, no file waits for its writer, and none counts as renamed into place. */
  readonly writes: WriteTracker | undefined;
  /** Set to judge the files as if they had been renamed into the place of these. */
  readonly earlier?: EarlierFiles | undefined;
}

/** The content selected for each file, and the findings that explain any rejections. */
export interface Decision {
  /** Absent if no settings could be determined. */
  readonly settings?: Settings;
  readonly choices: readonly FileChoice[];
  /** The findings of individual files and of conflicts between them. */
  readonly findings: readonly Finding[];
  /** The files that were found, plus those in `held`. */
  readonly present: readonly SourceFile[];
  /** Files that an error in `include` made unreachable. They keep their last good content. */
  readonly held: readonly SourceFile[];
  /** Files whose current content is not used. */
  readonly refused: readonly SourceFile[];
  /** Rejected files that may be half-written or conflict with one, with the milliseconds to wait. */
  readonly unfinished: ReadonlyMap<SourceFile, number>;
  readonly includeFailed: boolean;
  /** The file entries of `include`. `included` holds the files that they match. */
  readonly include: readonly string[];
  readonly included: Included;
  /** The top-level settings that are written, or whose removal is deferred. */
  readonly settingKeys: ReadonlySet<string>;
}

/** The limit on the total size of all files, as a multiple of the limit for one file. */
const SIZE_FACTOR = 4;

/** Selects the settings and the content of each file. `refused` files keep their last good content. */
export function decide(input: DecisionInput, refused: Iterable<SourceFile> = []): Decision {
  return new Decider(input, refused).run();
}

/** Reads the `--config` files. */
export function readMainFiles({ layout, files, mainLimit }: DecisionInput): SourceFile[] {
  const options = { main: true, limit: mainLimit, total: SIZE_FACTOR * mainLimit };
  return layout.root.files.map((file) => files.read(file, options));
}

/** The settings of one round, and the files that they select. */
interface Round {
  readonly settings: Settings;
  readonly included: Included;
  readonly present: readonly SourceFile[];
  readonly held: readonly SourceFile[];
  /** The problems of `include`. */
  readonly problems: readonly Problem[];
  /** The settings as written in all `--config` files together. */
  readonly written: SettingsInput;
  /** Settings that were removed but may have moved to a broken file. */
  readonly deferredKeys: ReadonlySet<string>;
}

class Decider {
  readonly #input: DecisionInput;
  readonly #main: readonly SourceFile[];
  /** Files whose current content is not used. */
  readonly #reverted: Set<SourceFile>;
  /** Files whose last good content cannot be used either. */
  readonly #dropped = new Set<SourceFile>();
  readonly #unfinished = new Map<SourceFile, number>();
  readonly #extraFindings = new Map<string, Finding>();
  /** Warnings that the settings of a round made errors. They stay errors in later rounds. */
  readonly #escalated = new Map<Finding, Finding>();

  constructor(input: DecisionInput, refused: Iterable<SourceFile>) {
    this.#input = input;
    this.#reverted = new Set(refused);
    this.#main = readMainFiles(input);
  }

  run(): Decision {
    for (;;) {
      const round = this.#startRound();
      if (round === undefined) return this.#undecided();
      if (round === "again") continue;
      if (this.#revertBroken(round)) continue;
      const choices = this.#choices(round);
      if (this.#revertRefused(round, choices)) continue;
      if (this.#revertConflicting(choices)) continue;
      return this.#decided(round, choices);
    }
  }

  /** Starts a round. Returns "again" if a file was reverted, or undefined without settings. */
  #startRound(): Round | "again" | undefined {
    const { layout, files, hostName, previous, previousKeys } = this.#input;
    for (const file of this.#main) if (!file.head().ok) this.#reverted.add(file);
    if (this.#revertDuplicateSettings()) return "again";
    const inputs = this.#main.map((file) => this.#settingsOf(file));
    const fallback = this.#main.some((file) => this.#reverted.has(file)) ? previous : undefined;
    if (!fallback && inputs.every((input) => input === undefined)) return undefined;
    const input: SettingsInput = Object.assign({}, ...inputs);
    let settings = normaliseSettings(input, { hostName, ...(fallback && { fallback }) });
    if (input.include === undefined && !fallback && this.#lostInclude(settings)) {
      const owner = this.#formerIncludeOwner();
      this.#addFinding(withoutPath(toFinding(INCLUDE_GONE, (owner ?? this.#main[0]!).path, [])));
      if (owner !== undefined) {
        this.#reverted.add(owner);
        return "again";
      }
      if (previous) settings = { ...settings, include: previous.include, pull: previous.pull };
    }
    const included = layout.select(settings.include);
    const limit = settings.limits.file;
    const total = SIZE_FACTOR * Math.max(limit, this.#input.mainLimit);
    const options = { main: false, limit, total };
    const includedSources = included.files.map((file) => files.read(file, options));
    const present = [...this.#main, ...includedSources];
    const missing = files.others(layout.root.folder, present);
    const { held, problems } = findUnreachable(missing, included, this.#goodInclude(settings));
    if (problems.some(isError)) {
      // A mistyped `xds://` entry looks like a missing file, so keep the previous servers.
      const urls = new Set(settings.pull.map(({ url }) => url));
      const dropped = previous?.pull.filter(({ url }) => !urls.has(url)) ?? [];
      settings = { ...settings, pull: [...settings.pull, ...dropped] };
    }
    const writtenKeys = new Set(Object.keys(input));
    const deferredKeys = fallback ? previousKeys.difference(writtenKeys) : new Set<string>();
    return { settings, included, present, held, problems, written: input, deferredKeys };
  }

  #lostInclude({ defaults }: Settings): boolean {
    const { layout: { root }, files, previous, earlier } = this.#input;
    const main = () => this.#main.map((file) => file.body(defaults).content);
    if (earlier !== undefined) return earlier.includeSupplied && !mayDropKey(true, main()[0]);
    if (previous === undefined) return false;
    if (!includeSupplied(previous, files.others(root.folder, this.#main), main)) return false;
    const owner = this.#formerIncludeOwner();
    return owner === undefined || !mayDropKey(this.#isWhole(owner), owner.body(defaults).content);
  }

  #formerIncludeOwner(): SourceFile | undefined {
    return this.#main.find((file) => file.effective?.settings?.include !== undefined);
  }

  #isWhole(file: SourceFile): boolean {
    return this.#input.writes?.isWhole(file) ?? this.#input.earlier !== undefined;
  }

  /**
   * Returns the last `include` known to be correct. If files are missing although the stored
   * `include` is unchanged, it was stored with the mistake.
   */
  #goodInclude({ include }: Settings): readonly string[] {
    const { goodInclude, previous } = this.#input;
    const stored = previous?.include ?? [];
    return goodInclude ?? (stored.every((entry) => include.includes(entry)) ? [] : stored);
  }

  /** Returns the settings selected for a `--config` file, or undefined if they are not known. */
  #settingsOf(file: SourceFile): SettingsInput | undefined {
    return this.#reverted.has(file) ? file.effective?.settings : file.head().settings;
  }

  /** Reverts files that set the same top-level key. Returns whether any file was reverted. */
  #revertDuplicateSettings(): boolean {
    let changed = false;
    const setters = this.#main.filter((file) => hasSettings(this.#settingsOf(file)));
    for (const key of setters.length < 2 ? [] : SETTING_KEYS) {
      const owners = this.#main.filter((file) => this.#settingsOf(file)?.[key] !== undefined);
      if (owners.length < 2) continue;
      for (const file of owners) {
        const others = owners.filter((other) => other !== file).map(({ name }) => name).join(", ");
        this.#addFinding({
          severity: "error",
          rule: "config/duplicate-setting",
          message: `\`${key}\` is also set in ${others}`,
          hint: "set it in one file only",
          position: { file: file.path },
          ...(this.#reverted.has(file) ? {} : { path: [key] }),
        });
        if (!this.#reverted.has(file)) {
          this.#reverted.add(file);
          changed = true;
        }
      }
    }
    return changed;
  }

  /** Reverts invalid and partly written files. Returns whether a `--config` file was among them. */
  #revertBroken({ present, settings }: Round): boolean {
    const { writes, previous } = this.#input;
    const lacksBaseline = previous === undefined && settings.sinks.length > 0;
    let keys: ReadonlySet<string> | undefined;
    const declared = (): ReadonlySet<string> => keys ??= declaredKeys(present, settings);
    let again = false;
    for (const file of present) {
      if (this.#unfinished.has(file)) continue;
      const content = this.#reverted.has(file)
        ? undefined
        : this.#validContent(file, settings, declared);
      const wait = writes?.remaining(file, content, lacksBaseline) ?? 0;
      if (wait > 0) this.#unfinished.set(file, wait);
      if (this.#reverted.has(file) || (content !== undefined && wait === 0)) continue;
      this.#reverted.add(file);
      if (file.main) again = true;
    }
    return again;
  }

  /** Returns the current content of a file, unless it has an error or looks truncated. */
  #validContent(
    file: SourceFile,
    settings: Settings,
    declared: () => ReadonlySet<string>,
  ): FileContent | undefined {
    const body = file.body(settings.defaults);
    const errors = crdLimitErrors(body, settings);
    for (const [warning, error] of errors) this.#escalated.set(warning, error);
    const { content, outline } = body;
    if (errors.size > 0 || content === undefined || outline === undefined) return undefined;
    const isWhole = this.#isWhole(file);
    const { previous, earlier } = this.#input;
    const save = { file, content, outline, isWhole, declared, previous };
    const refusal = checkTruncation(save, earlier);
    if (refusal === undefined) return content;
    this.#addFinding(refusal);
    return undefined;
  }

  #findingsOf(file: SourceFile): Finding[] {
    return file.findings.map((finding) => this.#escalated.get(finding) ?? finding);
  }

  #choices({ present, held, settings }: Round): FileChoice[] {
    const choices: FileChoice[] = [];
    const unreachable = new Set(held);
    for (const file of [...present, ...held]) {
      if (this.#dropped.has(file)) continue;
      const current = !this.#reverted.has(file) && !unreachable.has(file);
      const content = current ? file.body(settings.defaults).content : file.effective;
      if (content !== undefined) choices.push({ file, content, current });
    }
    return choices;
  }

  /** Reverts the changed files behind settings that exclude each other. Returns whether any was. */
  #revertRefused({ settings, written }: Round, choices: readonly FileChoice[]): boolean {
    const { previous, environment, layout: { root: { folder } } } = this.#input;
    const input = { settings, written, previous, choices, environment, folder };
    const { problems, findings, keys, files } = findRefusals(input);
    for (const found of [...this.#findingsAbout(problems), ...findings]) this.#addFinding(found);
    const suspects = new Set([...files, ...keys.map((key) => this.#ownerOf(key))]);
    const newer = choices.filter((choice) => suspects.has(choice.file) && isChanged(choice));
    for (const { file } of newer) this.#reverted.add(file);
    return newer.length > 0;
  }

  /** Reverts or drops conflicting files. Returns whether there were any. */
  #revertConflicting(choices: readonly FileChoice[]): boolean {
    const { converter } = this.#input;
    const { files, findings, waiting } = findFileConflicts(choices, converter, this.#unfinished);
    if (files.size === 0) return false;
    for (const finding of findings) this.#addFinding(finding);
    const involved = choices.filter(({ file }) => files.has(file));
    const newer = involved.filter(isChanged);
    for (const { file } of newer) {
      this.#reverted.add(file);
      if (waiting.has(file)) this.#unfinished.set(file, waiting.get(file)!);
    }
    // Contents that were in effect together cannot conflict, but those from a seed can.
    if (newer.length === 0) this.#dropped.add(involved.at(-1)!.file);
    return true;
  }

  #decided(round: Round, choices: readonly FileChoice[]): Decision {
    const { settings, included, present, held, problems, written, deferredKeys } = round;
    const refused = present.filter((file) => this.#reverted.has(file));
    return {
      settings,
      choices,
      findings: [
        ...[...refused, ...held].flatMap(({ seedFindings }) => seedFindings),
        ...[...present, ...held].flatMap((file) => this.#findingsOf(file)),
        ...this.#includeFindings(problems),
        ...this.#findingsAbout([
          ...checkPeerReferences(settings),
          ...checkPortClashes(settings, written, this.#input.environment),
          ...replicaWarnings(settings, written, this.#input.environment),
        ]),
        ...this.#extraFindings.values(),
        ...Array.from(deferredKeys, (key) => describeDeferredKey(key, refused[0]!)),
      ],
      present: [...present, ...held],
      held,
      refused,
      unfinished: this.#unfinished,
      includeFailed: problems.some(isError),
      include: settings.include,
      included,
      settingKeys: new Set(Object.keys(written)).union(deferredKeys),
    };
  }

  #undecided(): Decision {
    return {
      choices: [],
      findings: [
        ...this.#main.flatMap((file) => this.#findingsOf(file)),
        ...this.#extraFindings.values(),
      ],
      present: this.#main,
      held: [],
      refused: this.#main,
      unfinished: this.#unfinished,
      includeFailed: false,
      include: [],
      included: this.#input.layout.select([]),
      settingKeys: new Set(),
    };
  }

  /** Converts indexes among the file entries of `include` to indexes among all of its entries. */
  #includeFindings(problems: readonly Problem[]): Finding[] {
    const owner = this.#ownerOf("include");
    const files = includedFiles(owner === undefined ? [] : this.#settingsOf(owner)!.include!);
    const found = problems.map((problem) => {
      const [key, position, ...rest] = problem.path;
      const entryIndex = typeof position === "number" ? files[position]?.index : undefined;
      return entryIndex === undefined ? problem : { ...problem, path: [key!, entryIndex, ...rest] };
    });
    return this.#settingFindings("include", found);
  }

  /** Converts the problems of a setting to findings, without reverting the setting's file. */
  #settingFindings(key: keyof SettingsInput, problems: readonly Problem[]): Finding[] {
    const owner = this.#ownerOf(key);
    const isCurrent = owner !== undefined && !this.#reverted.has(owner);
    return problems.map((found) => {
      const finding = toFinding(found, (owner ?? this.#main[0]!).path, []);
      return isCurrent ? finding : withoutPath(finding);
    });
  }

  /** Converts problems whose paths start with a top-level key. */
  #findingsAbout(problems: readonly Problem[]): Finding[] {
    return problems.flatMap((found) =>
      this.#settingFindings(found.path[0] as keyof SettingsInput, [found])
    );
  }

  /** Returns the file that sets `key`, or undefined if none does. */
  #ownerOf(key: keyof SettingsInput): SourceFile | undefined {
    return this.#main.find((file) => this.#settingsOf(file)?.[key] !== undefined);
  }

  #addFinding(finding: Finding): void {
    const key = JSON.stringify([
      finding.position?.file,
      finding.path,
      finding.rule,
      finding.subject,
    ]);
    if (!this.#extraFindings.has(key)) this.#extraFindings.set(key, finding);
  }
}

/** Returns whether a file sets anything besides services. */
export function hasSettings(settings: SettingsInput | undefined): boolean {
  return settings !== undefined && Object.keys(settings).length > 0;
}

/** Returns the keys of the resources in the current content of the valid files. */
function declaredKeys(files: readonly SourceFile[], { defaults }: Settings): Set<string> {
  const items = files.flatMap((file) => itemsOf(file.body(defaults).content));
  return new Set(items.flatMap(resourceKeysOf));
}

/** Returns whether the selected content is not in effect yet. */
export function isChanged({ file, content, current }: FileChoice): boolean {
  return current && !file.isEffective(content);
}

function describeDeferredKey(key: string, { name, path }: SourceFile): Finding {
  return {
    severity: "warning",
    rule: "config/removal-deferred",
    message: `still using \`${key}\`, which may have moved to this file`,
    hint: `the removal takes effect once ${name} can be loaded`,
    position: { file: path },
  };
}

function withoutPath({ path: _, ...finding }: Finding): Finding {
  return finding;
}
