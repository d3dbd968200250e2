/**
 * Reads the folder of `pinnace fleet --files`, which has `NAME/pinnace.yaml` for each site. It only
 * follows `include`, so it needs none of the variables, certificates and servers that a file names.
 */
import { existsSync } from "node:fs";
import { join, resolve, win32 } from "node:path";
import { shorten } from "../../../base/model/describe.ts";
import { listFirst } from "../../../base/util/text.ts";
import { UNPARSED_LIMITS } from "../../../core/config/files/digest.ts";
import { describeFileError, findRoot, listFolder } from "../../../core/config/files/files.ts";
import { FileLayout } from "../../../core/config/files/layout.ts";
import { nameIn } from "../../../core/config/files/paths.ts";
import { readBounded } from "../../../core/config/files/read_file.ts";
import { textDigestOf } from "../../../core/config/files/text_digest.ts";
import { unloadedFiles } from "../../../core/config/files/unloaded.ts";
import { isError, SourceFile } from "../../../core/config/source_file.ts";
import type { ExpectedFiles } from "../../../sites/fleet/file_comparison.ts";
import { istioConverter } from "../../daemon/config/converter.ts";
import { registerKinds } from "../../daemon/config/kinds.ts";
import { SetupError } from "../certs/setup_error.ts";

export const MAIN_FILE = "pinnace.yaml";

/** By the name of the site's folder. */
export type SiteFolders = ReadonlyMap<string, ExpectedFiles>;

/** Throws {@link SetupError} unless `folder` has the folder of at least one site. */
export function readSiteFolders(folder: string): SiteFolders {
  const names = subfoldersOf(folder).filter((name) => existsSync(join(folder, name, MAIN_FILE)));
  if (names.length === 0) {
    throw new SetupError(
      `${folder} has no site's folder`,
      `give --files the folder that has NAME/${MAIN_FILE} for each site`,
    );
  }
  registerKinds();
  return new Map(names.map((name) => [name, readSite(join(folder, name))]));
}

function subfoldersOf(folder: string): string[] {
  const absolute = resolve(folder);
  try {
    return listFolder(absolute).subfolders.map((path) => nameIn(absolute, path));
  } catch (error) {
    const isFile = error instanceof Deno.errors.NotADirectory;
    throw new SetupError(
      `${folder} ${isFile ? "is not a folder" : describeFileError(error)}`,
      `give --files the folder that has NAME/${MAIN_FILE} for each site`,
    );
  }
}

function readSite(folder: string): ExpectedFiles {
  const path = join(folder, MAIN_FILE);
  const layout = new FileLayout(findRoot(resolve(path)));
  const context = {
    converter: istioConverter(),
    environment: () => undefined,
    skipsServices: true,
  };
  const main = new SourceFile(layout.root.files[0]!, true, context);
  main.refresh(UNPARSED_LIMITS);
  const include = main.includedPatterns();
  if ("problem" in include) {
    const { line, column, message } = include.problem;
    return { error: `${[path, line, column].filter(Boolean).join(":")}: ${message}` };
  }
  const cause = absolutePathIn(include.patterns) ??
    layout.select(include.patterns).problems.find(isError)?.message;
  if (cause !== undefined) return { error: `${path}: cannot follow \`include\`: ${cause}` };
  const unloaded = unloadedFiles(layout, include.patterns, context);
  if (unloaded.length > 0) {
    return { error: describeUnloaded(path, unloaded.map(({ name }) => name)) };
  }
  const contents = [main.bytes!];
  for (const file of layout.included.files) {
    const { bytes, failure } = readBounded(file.path, UNPARSED_LIMITS);
    if (bytes === undefined) return { error: `${join(folder, file.name)}: ${failure!.message}` };
    contents.push(bytes);
  }
  return { digest: textDigestOf(contents) };
}

function describeUnloaded(main: string, names: readonly string[]): string {
  return `${main}: nothing loads ${
    listFirst(names, 5)
  }, so the site would not serve what is in it; ` +
    `add ${JSON.stringify(names[0])} to \`include\`, or move the file out of the site's folder`;
}

function absolutePathIn(include: readonly string[]): string | undefined {
  // The site may run on another system, and the rule of Windows covers the paths of both.
  const absolute = include.find((entry) => win32.isAbsolute(entry.replace(/^!/, "")));
  return absolute && `${shorten(absolute)} is an absolute path; write it relative to the file`;
}
