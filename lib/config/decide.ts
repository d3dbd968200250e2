/**
 * What is in effect: of each file either what it holds now or its last good content. A file is all or
 * nothing; settings, defaults and conflicts tie files together, so the decision is made in rounds, each
 * of which sends at least one more file back to its last good content, until nothing is wrong any more.
 *
 * @module
 */
import type { Finding } from "../model/finding.ts";
import type { Settings } from "../model/settings.ts";
import { type Choice, findFileConflicts } from "./conflicts.ts";
import type { Converter } from "./converter.ts";
import type { FileSet } from "./files/file_set.ts";
import { findIncluded, type Included, type Root } from "./files/files.ts";
import { findOutOfReach, INCLUDE_GONE, includeSupplied } from "./files/missing_files.ts";
import { type Problem, toFinding } from "./problem.ts";
import { SETTING_KEYS, type SettingsInput } from "./settings/schema.ts";
import { normaliseSettings } from "./settings/settings.ts";
import { includedFiles } from "./settings/include.ts";
import { checkPeerPlaces } from "./settings/peers.ts";
import { checkReceivePlace } from "./settings/receive.ts";
import { isError, type SourceFile } from "./source_file.ts";
import type { WriteTracker } from "./watch/write_tracker.ts";

/** What a decision rests on. */
export interface Grounds {
  readonly root: Root;
  readonly files: FileSet;
  readonly converter: Converter;
  readonly hostName: string;
  /** Bytes that are read of each of `--config`'s own files. */
  readonly mainLimit: number;
  /** The settings in effect or stored. They supply every missing key while a main file is broken. */
  readonly previous: Settings | undefined;
  /** {@link Decision.settingKeys} of the last load. */
  readonly previousKeys: ReadonlySet<string>;
  /** `include` when it last had no error; undefined if this process has not seen that. */
  readonly goodInclude: readonly string[] | undefined;
  /** Undefined: every file is taken to be complete. */
  readonly writes: WriteTracker | undefined;
}

/** What is in effect, and what is wrong with the rest. */
export interface Decision {
  /** Absent where no settings could be made out. */
  readonly settings?: Settings;
  readonly choices: readonly Choice[];
  /** Everything that is to be said of the files and between them. */
  readonly findings: readonly Finding[];
  /** Files that are there, or may only be out of reach. */
  readonly present: readonly SourceFile[];
  /** Files that are out of reach. */
  readonly held: readonly SourceFile[];
  /** Files whose present content is not used. */
  readonly refused: readonly SourceFile[];
  /** Refused files that may still be being written, with the milliseconds until they count as complete. */
  readonly unfinished: ReadonlyMap<SourceFile, number>;
  readonly includeFailed: boolean;
  /** `include`, and which files it came to. */
  readonly include: readonly string[];
  readonly included: Included;
  /** The top-level settings that are written, or whose removal is deferred. */
  readonly settingKeys: ReadonlySet<string>;
}

/** All files together may be this many times as large as one. */
const SIZE_FACTOR = 4;

/** Decides what is in effect. */
export function decide(grounds: Grounds): Decision {
  return new Rounds(grounds).run();
}

/** One round's view: settings, and the files that follow from them. */
interface Round {
  readonly settings: Settings;
  readonly included: Included;
  readonly present: readonly SourceFile[];
  readonly held: readonly SourceFile[];
  /** Of `include`. */
  readonly problems: readonly Problem[];
  readonly writtenKeys: ReadonlySet<string>;
  /** Settings that are no longer written, and may have moved to a broken file. */
  readonly deferredKeys: ReadonlySet<string>;
}

class Rounds {
  readonly #grounds: Grounds;
  readonly #main: readonly SourceFile[];
  /** Files whose present content is not used. */
  readonly #reverted = new Set<SourceFile>();
  /** Files of which even the last good content cannot be used. */
  readonly #dropped = new Set<SourceFile>();
  readonly #unfinished = new Map<SourceFile, number>();
  readonly #notes = new Map<string, Finding>();

  constructor(grounds: Grounds) {
    this.#grounds = grounds;
    const { root, files, mainLimit } = grounds;
    const options = { main: true, limit: mainLimit, total: SIZE_FACTOR * mainLimit };
    this.#main = root.files.map((file) => files.take(file, options));
  }

  run(): Decision {
    for (;;) {
      const round = this.#openRound();
      if (round === undefined) return this.#undecided();
      if (round === "again") continue;
      if (this.#revertBroken(round)) continue;
      const choices = this.#choices(round);
      if (this.#settleConflicts(choices)) continue;
      return this.#decided(round, choices);
    }
  }

  /** Settings of this round; undefined where there are none to be had. */
  #openRound(): Round | "again" | undefined {
    const { root, files, hostName, previous, previousKeys } = this.#grounds;
    for (const file of this.#main) if (!file.head().ok) this.#reverted.add(file);
    if (this.#settleSettings()) return "again";
    const inputs = this.#main.map((file) => this.#settingsOf(file));
    const fallback = this.#main.some((file) => this.#reverted.has(file)) ? previous : undefined;
    if (!fallback && inputs.every((input) => input === undefined)) return undefined;
    const input: SettingsInput = Object.assign({}, ...inputs);
    let settings = normaliseSettings(input, { hostName, ...(fallback && { fallback }) });
    if (input.include === undefined && !fallback && this.#lostInclude(settings)) {
      const owner = this.#main.find((file) => file.effective?.settings?.include !== undefined);
      this.#note(withoutPath(toFinding(INCLUDE_GONE, (owner ?? this.#main[0]!).path, [])));
      if (owner !== undefined) {
        this.#reverted.add(owner);
        return "again";
      }
      settings = { ...settings, include: previous!.include, pull: previous!.pull };
    }
    const included = findIncluded(settings.include, root);
    const limit = settings.limits.file;
    const total = SIZE_FACTOR * Math.max(limit, this.#grounds.mainLimit);
    const options = { main: false, limit, total };
    const taken = included.files.map((file) => files.take(file, options));
    const present = [...this.#main, ...taken];
    const missing = files.others(root.folder, present);
    const { held, problems } = findOutOfReach(missing, included, this.#goodInclude(settings));
    if (problems.some(isError)) {
      // A mistyped `xds://` entry reads as a file that is not there.
      const urls = new Set(settings.pull.map(({ url }) => url));
      const dropped = previous?.pull.filter(({ url }) => !urls.has(url)) ?? [];
      settings = { ...settings, pull: [...settings.pull, ...dropped] };
    }
    const writtenKeys = new Set(Object.keys(input));
    const deferredKeys = fallback ? previousKeys.difference(writtenKeys) : new Set<string>();
    return { settings, included, present, held, problems, writtenKeys, deferredKeys };
  }

  #lostInclude({ defaults }: Settings): boolean {
    const { root, files, previous } = this.#grounds;
    const main = () => this.#main.map((file) => file.body(defaults).content);
    return previous !== undefined &&
      includeSupplied(previous, files.others(root.folder, this.#main), main);
  }

  /** If files are missing although the stored `include` is unchanged, it was stored with the mistake. */
  #goodInclude({ include }: Settings): readonly string[] {
    const { goodInclude, previous } = this.#grounds;
    const stored = previous?.include ?? [];
    return goodInclude ?? (stored.every((entry) => include.includes(entry)) ? [] : stored);
  }

  /** The settings that count of a `--config` file; undefined where they are not known. */
  #settingsOf(file: SourceFile): SettingsInput | undefined {
    return this.#reverted.has(file) ? file.effective?.settings : file.head().settings;
  }

  /** A setting stands in one file only. Gives whether a file was sent back for it. */
  #settleSettings(): boolean {
    let changed = false;
    for (const key of SETTING_KEYS) {
      const owners = this.#main.filter((file) => this.#settingsOf(file)?.[key] !== undefined);
      if (owners.length < 2) continue;
      for (const file of owners) {
        const others = owners.filter((other) => other !== file).map(({ name }) => name).join(", ");
        this.#note({
          severity: "error",
          rule: "config/duplicate-setting",
          message: `\`${key}\` stands in ${others} as well`,
          hint: "keep one",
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

  /** Gives whether a file was sent back whose settings other files depend on. */
  #revertBroken({ present, settings }: Round): boolean {
    const { writes, previous } = this.#grounds;
    const isBlind = previous === undefined && settings.sinks.length > 0;
    let again = false;
    for (const file of present) {
      if (this.#unfinished.has(file)) continue;
      const content = this.#reverted.has(file) ? undefined : file.body(settings.defaults).content;
      const wait = writes?.remaining(file, content, isBlind) ?? 0;
      if (wait > 0) this.#unfinished.set(file, wait);
      if (this.#reverted.has(file) || (content !== undefined && wait === 0)) continue;
      this.#reverted.add(file);
      if (file.main) again = true;
    }
    return again;
  }

  #choices({ present, held, settings }: Round): Choice[] {
    const choices: Choice[] = [];
    const outOfReach = new Set(held);
    for (const file of [...present, ...held]) {
      if (this.#dropped.has(file)) continue;
      const current = !this.#reverted.has(file) && !outOfReach.has(file);
      const content = current ? file.body(settings.defaults).content : file.effective;
      if (content !== undefined) choices.push({ file, content, current });
    }
    return choices;
  }

  /** Gives whether a file was sent back, or dropped, for a conflict. */
  #settleConflicts(choices: readonly Choice[]): boolean {
    const { files, findings } = findFileConflicts(choices, this.#grounds.converter);
    if (files.size === 0) return false;
    for (const finding of findings) this.#note(finding);
    const involved = choices.filter(({ file }) => files.has(file));
    const newer = involved.filter(({ file, content, current }) => current && !file.holds(content));
    for (const { file } of newer) this.#reverted.add(file);
    // Contents that were in effect together have no conflict, but a seed may hold anything.
    if (newer.length === 0) this.#dropped.add(involved.at(-1)!.file);
    return true;
  }

  #decided(round: Round, choices: readonly Choice[]): Decision {
    const { settings, included, present, held, problems, writtenKeys, deferredKeys } = round;
    const refused = present.filter((file) => this.#reverted.has(file));
    return {
      settings,
      choices,
      findings: [
        ...[...refused, ...held].flatMap(({ seedFindings }) => seedFindings),
        ...[...present, ...held].flatMap(({ findings }) => findings),
        ...this.#includeFindings(problems),
        ...this.#findings("peers", checkPeerPlaces(settings)),
        ...this.#findings("receive", checkReceivePlace(settings)),
        ...this.#notes.values(),
        ...Array.from(deferredKeys, (key) => describeDeferredKey(key, refused[0]!)),
      ],
      present: [...present, ...held],
      held,
      refused,
      unfinished: this.#unfinished,
      includeFailed: problems.some(isError),
      include: settings.include,
      included,
      settingKeys: writtenKeys.union(deferredKeys),
    };
  }

  #undecided(): Decision {
    return {
      choices: [],
      findings: [...this.#main.flatMap(({ findings }) => findings), ...this.#notes.values()],
      present: this.#main,
      held: [],
      refused: this.#main,
      unfinished: this.#unfinished,
      includeFailed: false,
      include: [],
      included: findIncluded([], this.#grounds.root),
      settingKeys: new Set(),
    };
  }

  /** Places among the files of `include` become places among all that it names. */
  #includeFindings(problems: readonly Problem[]): Finding[] {
    const owner = this.#ownerOf("include");
    const files = includedFiles(owner === undefined ? [] : this.#settingsOf(owner)!.include!);
    const found = problems.map((problem) => {
      const [key, position, ...rest] = problem.path;
      const place = typeof position === "number" ? files[position]?.index : undefined;
      return place === undefined ? problem : { ...problem, path: [key!, place, ...rest] };
    });
    return this.#findings("include", found);
  }

  /** What is said of a setting in the light of all others; it does not send its file back. */
  #findings(key: keyof SettingsInput, problems: readonly Problem[]): Finding[] {
    const owner = this.#ownerOf(key);
    const isAsWritten = owner !== undefined && !this.#reverted.has(owner);
    return problems.map((found) => {
      const finding = toFinding(found, (owner ?? this.#main[0]!).path, []);
      return isAsWritten ? finding : withoutPath(finding);
    });
  }

  /** The file that a setting stands in; undefined where it comes from elsewhere. */
  #ownerOf(key: keyof SettingsInput): SourceFile | undefined {
    return this.#main.find((file) => this.#settingsOf(file)?.[key] !== undefined);
  }

  #note(finding: Finding): void {
    const key = JSON.stringify([
      finding.position?.file,
      finding.path,
      finding.rule,
      finding.subject,
    ]);
    if (!this.#notes.has(key)) this.#notes.set(key, finding);
  }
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
