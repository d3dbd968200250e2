/**
 * Finds the files of the unit tests.
 *
 * @module
 */
import { existsSync } from "node:fs";
import { relative, resolve, sep } from "node:path";
import { ROOT } from "../source_files.ts";

const SUFFIX = "_test.ts";

/** These folders of `tests/` have tasks of the same names. */
const OTHER_SUITES = ["interop", "chaos"];

/** The variable in which the runner gives the shards the result of {@link selectPath}, as JSON. */
export const PATHS_VARIABLE = "TEST_PATHS";

/** Returns the test files that are at or below one of `paths`. All paths are relative to the root. */
export function unitFiles(paths: readonly string[] = ["tests"]): string[] {
  return filesIn("tests").filter((file) => paths.some((path) => isWithin(file, path))).sort();
}

/** Returns a path that was typed in `cwd` as relative to the root. Throws if it has no unit tests. */
export function selectPath(typed: string, cwd: string): string {
  const absolute = resolve(cwd, typed);
  if (!existsSync(absolute)) {
    throw new Error(
      `there is no file or folder ${absolute}; correct the path, or join an option's value with =`,
    );
  }
  const fromRoot = relative(Deno.realPathSync(ROOT), Deno.realPathSync(absolute));
  const path = fromRoot.replaceAll(sep, "/") || "tests";
  const suite = suiteOf(path);
  if (suite !== undefined) throw new Error(`${path} has no unit tests; run \`deno task ${suite}\``);
  if (unitFiles([path]).length === 0) {
    throw new Error(`${path} has no tests; name a file *${SUFFIX} in tests/, or a folder with one`);
  }
  return path;
}

function filesIn(folder: string): string[] {
  if (suiteOf(folder) !== undefined) return [];
  return [...Deno.readDirSync(resolve(ROOT, folder))].flatMap(({ name, isDirectory }) => {
    const path = `${folder}/${name}`;
    if (isDirectory) return filesIn(path);
    return name.endsWith(SUFFIX) ? [path] : [];
  });
}

function suiteOf(path: string): string | undefined {
  return OTHER_SUITES.find((name) => isWithin(path, `tests/${name}`));
}

function isWithin(path: string, parent: string): boolean {
  return path === parent || path.startsWith(`${parent}/`);
}
