/**
 * Decides where the service finds each file. Relative paths within the configuration's folder are
 * kept. Any other file stays where it is if the service can read it, because another program may
 * maintain it. Otherwise it is copied, and the value that names it is rewritten.
 */
import { Buffer } from "node:buffer";
import { delimiter, isAbsolute, join, relative, resolve } from "node:path";
import { findRoot } from "../../../core/config/files/files.ts";
import { isWithin } from "../../../core/config/files/paths.ts";
import { isFolder } from "../../daemon/config/store_path.ts";
import { SetupError } from "../certs/setup_error.ts";
import { exists } from "../certs/write_files.ts";
import type { Reference } from "./needs.ts";

export interface Copy {
  readonly kind: "main" | "include" | "credential";
  readonly from: string;
  readonly to: string;
  readonly content: Buffer;
}

export interface InstallLayout {
  /** The service's `--config`. */
  readonly config: string;
  readonly folders: readonly string[];
  readonly copies: readonly Copy[];
  /** The value that the service needs in place of each reference. */
  readonly values: ReadonlyMap<Reference, string>;
}

export interface LayoutOptions {
  /** The service's configuration folder. */
  readonly target: string;
  /** Whether the service can use a file or folder where it is. */
  readonly canStay: (path: string) => boolean;
}

/** `config` is absolute. Reads the files, and writes nothing. */
export function planLayout(
  config: string,
  references: readonly Reference[],
  { target, canStay }: LayoutOptions,
): InstallLayout {
  const { folder, files } = findRoot(config);
  const isOwn = (path: string): boolean => isWithin(folder, path) || isWithin(target, path);
  const placeOf = (path: string): string => {
    if (isWithin(target, path)) return path;
    return isOwn(path) ? join(target, relative(folder, path)) : join(target, "external", path);
  };

  // 1. Select what to copy. A file that names a copied file is copied too, so that it can change.
  const moved = new Set<Reference>();
  const edited = new Set<string>();
  const mustMove = (path: string): boolean => edited.has(path) || !canStay(path);
  for (const reference of references.toReversed()) {
    const isLocal = !reference.parts.every(isAbsolute) && reference.paths.some(isOwn);
    if (!isLocal && !reference.paths.some(mustMove)) continue;
    moved.add(reference);
    for (const holder of holdersOf(reference)) edited.add(holder);
  }
  const kinds = new Map<string, Copy["kind"]>(files.map(({ path }) => [path, "main"]));
  for (const { kind, paths } of moved) {
    for (const path of paths) kinds.set(path, kind === "include" ? kind : "credential");
  }
  const folders = [...kinds.keys()].filter(isFolder);

  // 2. Read it.
  const contents = new Map<string, Buffer>();
  for (const path of kinds.keys().filter((path) => !isFolder(path))) {
    if (exists(path)) contents.set(path, Buffer.from(Deno.readFileSync(path)));
    else if (!exists(placeOf(path))) {
      throw new SetupError(`${path} does not exist`, "create it, or correct the configuration");
    }
  }
  for (const [path, text] of references.flatMap(({ excerpts = [] }) => [...excerpts])) {
    // A file that is the service's already may be the only one with the rest.
    if (contents.has(path) && placeOf(path) !== path) contents.set(path, Buffer.from(text));
  }

  // 3. Rewrite the values that would no longer lead to their files.
  const values = new Map<Reference, string>();
  for (const reference of references) {
    const { kind, written, base, parts, paths, holders } = reference;
    const places = parts.map((part) => resolve(base, part)).map((path) => {
      // An exclusion, or a pattern without matches, goes with the folder that it is in.
      const follows = paths.length === 0 && [folder, ...folders].some((one) => isWithin(one, path));
      return moved.has(reference) || follows ? placeOf(path) : path;
    });
    const value = (kind === "exclude" ? "!" : "") + places.join(delimiter);
    values.set(reference, value);
    const isValid = parts.every((part, at) => resolve(placeOf(base), part) === places[at]);
    if (isValid || !holders.some((holder) => contents.has(holder))) continue;
    const found = holdersOf(reference).filter((holder) => contents.has(holder));
    if (found.length === 0 || /["'\\$]| #|: /.test(value)) {
      const form = parts.some(isAbsolute) ? "a relative path" : "a path without ..";
      throw new SetupError(
        `cannot rewrite the path ${written} for the service`,
        `move what it names into ${folder}, and write ${form}`,
      );
    }
    for (const holder of found) {
      const text = contents.get(holder)!.toString().replace(scalarPattern(written), () => value);
      contents.set(holder, Buffer.from(text));
    }
  }

  const copies = [...contents].map(([from, content]) => {
    return { kind: kinds.get(from)!, from, to: placeOf(from), content };
  });
  return { config: placeOf(config), folders: folders.map(placeOf), copies, values };
}

function holdersOf({ holders, written }: Reference): string[] {
  return holders.filter((holder) => scalarPattern(written).test(Deno.readTextFileSync(holder)));
}

/** Matches a whole scalar of YAML or JSON. Replacing text keeps the comments and the layout. */
function scalarPattern(value: string): RegExp {
  return new RegExp(`(?<=[\\s"'[,])${RegExp.escape(value)}(?=["']|\\s*(?:$|[\\]},#]))`, "gm");
}
