/** Resolves `--config` and `include` to lists of files. */
import { basename, dirname, join, matchesGlob, resolve, sep } from "node:path";
import { errorMessage, FORBIDDEN_PATH, isForbiddenPath } from "../../../base/util/error_message.ts";
import { shorten } from "../../../base/model/describe.ts";
import type { Path } from "../../../base/util/value_path.ts";
import { type Problem, problem } from "../problem.ts";
import { checkExclusion, exclusionsOf } from "./exclusions.ts";
import { type Checksums, isFolder, readEntries } from "./folder_entries.ts";
import { isWithin, nameIn, splitPattern } from "./paths.ts";

export interface ConfigFile {
  /** The absolute path. */
  readonly path: string;
  /** The path relative to the configuration's folder, with `/`. Stored as `ServiceRecord.file`. */
  readonly name: string;
}

/** The files that `--config` refers to. */
export interface Root {
  /** The absolute base of relative paths. */
  readonly folder: string;
  readonly files: readonly ConfigFile[];
  readonly watch: readonly string[];
  /** The absolute paths of the folders in a `--config` folder. */
  readonly subfolders: readonly string[];
  /** Has each `--config` folder. */
  readonly checksums?: Checksums;
}

/** The files that `include` refers to. */
export interface Included {
  readonly files: readonly ConfigFile[];
  readonly watch: readonly string[];
  /** The absolute paths of the folders in the entries that name a folder. */
  readonly subfolders: readonly string[];
  readonly problems: readonly Problem[];
  /** Whether a missing file may be unreachable because of an error, rather than deleted. */
  readonly mayBeUnreachable: (name: string) => boolean;
  /** Whether a file with this name would be in the `--config` folder or under an entry. */
  readonly covers: (name: string) => boolean;
  readonly empty: readonly EmptyEntry[];
  /** Has every folder that was listed. */
  readonly checksums: Checksums;
}

/** An entry of `include` that matches no file. */
export interface EmptyEntry extends Pick<Included, "covers"> {
  readonly entry: string;
  readonly index: number;
}

export const MAX_FILES = 20_000;

const EXTENSION = /\.(?:ya?ml|json)$/i;
/** The maximum folder depth for `**`. */
const MAX_DEPTH = 16;

/**
 * Returns the `--config` file, or the *.yaml, *.yml and *.json files in the `--config` folder.
 * @throws {RootError} if there is nothing to read.
 */
export function findRoot(config: string): Root {
  let info: Deno.FileInfo;
  try {
    info = Deno.statSync(config);
  } catch (error) {
    throw new RootError(`${config} ${describeFileError(error)}`, "check the path", {
      cause: error,
    });
  }
  if (!info.isDirectory) {
    const folder = dirname(config);
    const files = [{ path: config, name: basename(config) }];
    return { folder, files, watch: [config], subfolders: [] };
  }
  const checksums: Checksums = new Map();
  let listing: Listing;
  try {
    listing = listFolder(config, checksums);
  } catch (error) {
    throw new RootError(`folder ${config} ${describeFileError(error)}`, undefined, {
      cause: error,
    });
  }
  const { names, subfolders } = listing;
  if (names.length === 0) {
    throw new RootError(
      `folder ${config} contains no configuration files`,
      "add a *.yaml, *.yml or *.json file",
      { subfolders },
    );
  }
  const files = names.map((name) => ({ path: join(config, name), name }));
  return { folder: config, files, watch: [config], subfolders, checksums };
}

/** Thrown if `--config` is missing, unreadable or an empty folder. */
export class RootError extends Error {
  override readonly name = "RootError";
  readonly hint: string | undefined;
  /** The absolute paths of the folders in a folder without files. */
  readonly subfolders: readonly string[];

  constructor(
    message: string,
    hint?: string,
    options?: ErrorOptions & { readonly subfolders?: readonly string[] },
  ) {
    super(message, options);
    this.subfolders = options?.subfolders ?? [];
    this.hint = hint;
  }
}

/** Returns the included files sorted by name, without duplicates or `--config` files. */
export function findIncluded(include: readonly string[], root: Omit<Root, "subfolders">): Included {
  const found = new Map<string, ConfigFile>();
  const mainPaths = new Set(root.files.map(({ path }) => path));
  const watch: string[] = [];
  const subfolders: string[] = [];
  const problems: Problem[] = [];
  const unreachable: ((name: string) => boolean)[] = [];
  const empty: EmptyEntry[] = [];
  const checksums: Checksums = new Map();
  const exclusions = exclusionsOf(include, root.folder);
  const excluding = new Set(exclusions.map(({ index }) => index));
  const scopes = include.map((entry, index) =>
    excluding.has(index) ? () => false : coverage(entry, root.folder)
  );
  if (root.watch.includes(root.folder)) scopes.push((name) => !name.includes("/"));
  include.forEach((entry, index) => {
    if (excluding.has(index)) return;
    const path = ["include", index];
    try {
      const expansion = expandEntry(root.folder, entry, path, checksums);
      watch.push(...expansion.watch);
      problems.push(...expansion.problems);
      for (const folder of expansion.subfolders ?? []) subfolders.push(folder);
      if (expansion.files.length === 0) empty.push({ entry, index, covers: scopes[index]! });
      for (const file of expansion.files) {
        if (!mainPaths.has(file)) found.set(file, { path: file, name: nameIn(root.folder, file) });
      }
    } catch (error) {
      if (!(error instanceof Error)) throw error;
      watch.push(nearestExisting(resolve(root.folder, entry)));
      unreachable.push(scopes[index]!);
      problems.push(
        problem("config/include", path, `${shortenEntry(entry)} ${describeFileError(error)}`),
      );
    }
  });
  for (const exclusion of exclusions) {
    problems.push(...checkExclusion(exclusion, [...found.keys(), ...subfolders], [...mainPaths]));
  }
  const isExcluded = (path: string): boolean => exclusions.some(({ matches }) => matches(path));
  for (const path of found.keys()) if (isExcluded(path)) found.delete(path);
  if (found.size > MAX_FILES) {
    const message = `\`include\` matches ${found.size} files; the limit is ${MAX_FILES}`;
    problems.push(problem("config/include", ["include"], message));
    unreachable.push(() => true);
  }
  const files = [...found.values()].sort((a, b) => (a.name < b.name ? -1 : 1));
  return {
    files: files.slice(0, MAX_FILES),
    watch,
    subfolders: subfolders.filter((path) => !isExcluded(path)),
    problems,
    mayBeUnreachable: (name) => unreachable.some((covers) => covers(name)),
    covers: (name) => scopes.some((covers) => covers(name)),
    empty,
    checksums,
  };
}

interface Expansion {
  readonly files: readonly string[];
  readonly watch: readonly string[];
  readonly problems: readonly Problem[];
  readonly subfolders?: readonly string[];
}

/** Expands one pattern, folder or file entry. File system errors propagate. */
function expandEntry(folder: string, entry: string, path: Path, checksums: Checksums): Expansion {
  const { base, segments } = splitPattern(folder, entry);
  if (segments.length > 0) {
    const found: Walk = { files: [], folders: [], checksums };
    walk(base, segments, 0, found);
    const { files, folders } = found;
    return { files, watch: folders, problems: warnIfEmpty(files, entry, path) };
  }
  const info = Deno.statSync(base);
  if (!info.isDirectory) return { files: [base], watch: [base], problems: [] };
  const within = join(base, sep);
  const { names, subfolders } = listFolder(base, checksums);
  const files = names.map((name) => within + name);
  const problems = files.length === 0 && isKeptEmpty(base) ? [] : warnIfEmpty(files, entry, path);
  return { files, subfolders, watch: [base], problems };
}

/** Git keeps no empty folder, so a lone `.gitkeep` says that the folder is meant to be empty. */
function isKeptEmpty(folder: string): boolean {
  const entries = Array.from(Deno.readDirSync(folder));
  return entries.length === 1 && entries[0]!.name === ".gitkeep";
}

function warnIfEmpty(files: readonly string[], entry: string, path: Path): Problem[] {
  if (files.length > 0) return [];
  return [{
    ...problem("config/include", path, `${shortenEntry(entry)} matches no files`),
    severity: "warning",
  }];
}

interface Listing {
  /** The names of the configuration files. */
  readonly names: readonly string[];
  /** Absolute paths. */
  readonly subfolders: readonly string[];
}

/** Lists a folder, skipping names that start with a dot. File system errors propagate. */
export function listFolder(folder: string, checksums?: Checksums): Listing {
  const names: string[] = [];
  const subfolders: string[] = [];
  for (const entry of readEntries(folder, checksums)) {
    if (entry.name.startsWith(".")) continue;
    if (isFolder(folder, entry)) subfolders.push(join(folder, entry.name));
    else if (isConfigName(entry.name)) names.push(entry.name);
  }
  return { names: names.sort(), subfolders: subfolders.sort() };
}

function isConfigName(name: string): boolean {
  return EXTENSION.test(name) && !name.startsWith(".");
}

/** The files and folders that a pattern has matched so far. */
interface Walk {
  readonly files: string[];
  readonly folders: string[];
  readonly checksums: Checksums;
}

function walk(
  folder: string,
  segments: readonly string[],
  depth: number,
  found: Walk,
  entries = readEntries(folder, found.checksums),
): void {
  found.folders.push(folder);
  const [segment, ...rest] = segments;
  if (segment === "**") return walkDeep(folder, rest, depth, found, entries);
  for (const entry of entries) {
    if (!matchesGlob(entry.name, segment!)) continue;
    const path = join(folder, entry.name);
    if (!isFolder(folder, entry)) {
      if (rest.length === 0 && isConfigName(entry.name)) found.files.push(path);
    } else if (rest.length > 0) walk(path, rest, depth + 1, found);
  }
}

/** Matches the pattern after `**` in this folder and below. Skips symlinks, which can loop. */
function walkDeep(
  folder: string,
  rest: readonly string[],
  depth: number,
  found: Walk,
  entries = readEntries(folder, found.checksums),
): void {
  walk(folder, rest.length === 0 ? ["*"] : rest, depth, found, entries);
  if (depth >= MAX_DEPTH) return;
  for (const entry of entries) {
    if (entry.isDirectory && !entry.name.startsWith(".")) {
      walkDeep(join(folder, entry.name), rest, depth + 1, found);
    }
  }
}

/** Returns a predicate for whether a file name is under the entry's base path. */
function coverage(entry: string, folder: string): (name: string) => boolean {
  const { base } = splitPattern(folder, entry);
  return (name) => isWithin(base, resolve(folder, name));
}

/** Returns the path or its nearest existing ancestor, which is watched for the path to appear. */
function nearestExisting(path: string): string {
  for (let current = path;; current = dirname(current)) {
    try {
      Deno.statSync(current);
      return current;
    } catch {
      if (dirname(current) === current) return current;
    }
  }
}

function shortenEntry(entry: string): string {
  return shorten(entry, MAX_SHOWN_LENGTH);
}

/** The maximum length of a path or system error in a message, in characters. */
const MAX_SHOWN_LENGTH = 500;

/** Describes a file system error as a phrase that follows the file's name. */
export function describeFileError(error: unknown): string {
  if (error instanceof Deno.errors.NotFound) return "does not exist";
  if (error instanceof Deno.errors.NotADirectory) return "does not exist";
  if (error instanceof Deno.errors.PermissionDenied) return "cannot be read: permission denied";
  if (isForbiddenPath(error)) return `cannot be read: ${FORBIDDEN_PATH}`;
  if (error instanceof Deno.errors.NotCapable) {
    return "cannot be read: the process lacks read access";
  }
  if (error instanceof Deno.errors.FilesystemLoop) return "is a symlink loop";
  if ((error as { code?: unknown }).code === "ENAMETOOLONG") return "has a name that is too long";
  const message = errorMessage(error);
  return `cannot be read: ${shorten(message, MAX_SHOWN_LENGTH)}`;
}
