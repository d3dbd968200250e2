/**
 * Reads the folder of `pinnace fleet --files`, which has `NAME/pinnace.yaml` for each site. It only
 * follows `include`, so it needs none of the variables, certificates and servers that a file names.
 */
import { existsSync } from "node:fs";
import { join, resolve, win32 } from "node:path";
import { shorten } from "../../../base/model/describe.ts";
import { UNPARSED_LIMITS } from "../../../core/config/files/digest.ts";
import { describeFileError, findIncluded, listFolder } from "../../../core/config/files/files.ts";
import { nameIn } from "../../../core/config/files/paths.ts";
import { readBounded } from "../../../core/config/files/read_file.ts";
import { textDigestOf } from "../../../core/config/files/text_digest.ts";
import { includedFiles } from "../../../core/config/settings/include.ts";
import { isError } from "../../../core/config/source_file.ts";
import { classifyDocuments, type SyntaxProblem } from "../../../core/config/yaml/parse.ts";
import { IncrementalParser } from "../../../core/config/yaml/service_list.ts";
import type { ExpectedFiles } from "../../../sites/fleet/file_comparison.ts";
import { registerKinds } from "../../daemon/config/kinds.ts";
import { SetupError } from "../certs/setup_error.ts";

const MAIN_FILE = "pinnace.yaml";

/** By the name of the site's folder. */
export type SiteFolders = ReadonlyMap<string, ExpectedFiles>;

/** The files of one site cannot be determined. */
class UnreadableSite extends Error {
  override readonly name = "UnreadableSite";
}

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
  const main = join(folder, MAIN_FILE);
  try {
    const bytes = readFile(main);
    const included = followInclude(main, folder, includeOf(main, bytes));
    return { digest: textDigestOf([bytes, ...included.map(readFile)]) };
  } catch (error) {
    if (!(error instanceof UnreadableSite)) throw error;
    return { error: error.message };
  }
}

function readFile(path: string): Uint8Array {
  const { bytes, failure } = readBounded(path, UNPARSED_LIMITS);
  if (bytes === undefined) throw new UnreadableSite(`${path}: ${failure!.message}`);
  return bytes;
}

/** Returns the entries of `include` that name files. */
function includeOf(main: string, bytes: Uint8Array): string[] {
  const parsed = new IncrementalParser().parse(bytes, () => true);
  const documents = parsed.ok ? classifyDocuments(parsed.documents) : parsed;
  if ("problem" in documents) {
    const { line, column, message }: SyntaxProblem = documents.problem;
    throw new UnreadableSite(`${[main, line, column].filter(Boolean).join(":")}: ${message}`);
  }
  const entries = [documents.native?.value["include"]].flat();
  const texts = entries.filter((entry) => typeof entry === "string");
  return includedFiles(texts).map(({ pattern }) => pattern);
}

/** Returns the paths of the included files. */
function followInclude(main: string, folder: string, include: readonly string[]): string[] {
  // The site may run on another system, and the rule of Windows covers the paths of both.
  const absolute = include.find((entry) => win32.isAbsolute(entry.replace(/^!/, "")));
  if (absolute !== undefined) {
    throw new UnreadableSite(
      `${main}: cannot follow \`include\`: ${shorten(absolute)} is an absolute path; ` +
        "write it relative to the file",
    );
  }
  const root = { folder: resolve(folder), files: [{ path: resolve(main), name: MAIN_FILE }] };
  const { files, problems } = findIncluded(include, { ...root, watch: [] });
  const problem = problems.find(isError);
  if (problem !== undefined) {
    throw new UnreadableSite(`${main}: cannot follow \`include\`: ${problem.message}`);
  }
  return files.map(({ name }) => join(folder, name));
}
