/** Path arithmetic for configuration files. `paths` lets tests use another system's rules. */
import native from "node:path";

type Paths = typeof native;

const GLOB_CHARS = /[*?[{]/;

/** An `include` entry, split at its first segment with a wildcard. */
export interface Pattern {
  /** The absolute path before that segment; the whole entry if it has no wildcard. */
  readonly base: string;
  readonly segments: readonly string[];
}

/** Splits an entry that is relative to `folder`. Wildcard characters in `folder` are literal. */
export function splitPattern(folder: string, entry: string, paths: Paths = native): Pattern {
  if (!GLOB_CHARS.test(entry)) return { base: paths.resolve(folder, entry), segments: [] };
  const normal = paths.normalize(entry.replaceAll("\\", "/"));
  const first = normal.search(GLOB_CHARS); // `..` may have removed the wildcard
  const start = first < 0 ? normal.length : normal.lastIndexOf(paths.sep, first) + 1;
  return {
    base: paths.resolve(folder, normal.slice(0, start)),
    segments: normal.slice(start).split(paths.sep).filter((segment) => segment !== ""),
  };
}

/** Returns whether `path` is `base` or below it. Both are absolute and normalised. */
export function isWithin(base: string, path: string, paths: Paths = native): boolean {
  return path === base || path.startsWith(base.endsWith(paths.sep) ? base : base + paths.sep);
}

/** Returns the path relative to the folder, with `/`. A path on another drive stays absolute. */
export function nameIn(folder: string, path: string, paths: Paths = native): string {
  const isInside = path.startsWith(folder) && path[folder.length] === paths.sep;
  const name = isInside ? path.slice(folder.length + 1) : paths.relative(folder, path);
  return paths.isAbsolute(name) ? path : name.replaceAll(paths.sep, "/");
}
