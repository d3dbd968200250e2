/** The entries of `include` that start with `!`. */
import { existsSync } from "node:fs";
import { basename, dirname, matchesGlob, resolve } from "node:path";
import { shorten } from "../../../base/model/describe.ts";
import { type Problem, warning } from "../problem.ts";
import { isWithin, nameIn, splitPattern } from "./paths.ts";

export interface Exclusion {
  /** The index in `include`. */
  readonly index: number;
  readonly pattern: string;
  readonly hasWildcard: boolean;
  /** Whether it matches an absolute path, or a folder above it. */
  readonly matches: (path: string) => boolean;
}

/** An entry that names an existing file or folder with a leading `!` includes it instead. */
export function exclusionsOf(include: readonly string[], folder: string): Exclusion[] {
  return include.flatMap((entry, index) => {
    if (!entry.startsWith("!") || existsSync(resolve(folder, entry.split(/[\\/]/)[0]!))) return [];
    const pattern = entry.slice(1).replace(/[\\/]$/, "");
    const { base, segments } = splitPattern(folder, pattern);
    const hasWildcard = segments.length > 0;
    const isMatch = (path: string): boolean => {
      if (!/[\\/]/.test(pattern)) return matchesGlob(basename(path), pattern);
      if (!hasWildcard) return path === base;
      return isWithin(base, path) && matchesGlob(nameIn(base, path), segments.join("/"));
    };
    const matches = (path: string): boolean =>
      !isWithin(path, folder) && path !== dirname(path) &&
      (isMatch(path) || matches(dirname(path)));
    return [{ index, pattern, hasWildcard, matches }];
  });
}

/** Warns if an exclusion has no effect. One with a wildcard may be meant for future files. */
export function checkExclusion(
  { index, pattern, hasWildcard, matches }: Exclusion,
  included: readonly string[],
  main: readonly string[],
): Problem[] {
  const isMain = main.some(matches);
  if (included.some(matches) || (hasWildcard && !isMain)) return [];
  const hint = isMain
    ? "--config files are always read; give --config one file, and include the others from it"
    : "write a file's name, or its path relative to the configuration's folder";
  return [
    warning("config/include", ["include", index], `!${shorten(pattern)} excludes no files`, hint),
  ];
}
