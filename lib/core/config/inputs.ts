/** Combines several files, folders and pipes into one configuration. */
import { isAbsolute } from "node:path";
import type { Finding } from "../../base/model/finding.ts";
import { findRoot, type Root, RootError } from "./files/files.ts";
import { nameIn } from "./files/paths.ts";
import { subfolderAdvice } from "./files/subfolders.ts";
import { type ReadContext, SourceFile } from "./source_file.ts";

/**
 * Returns the files of `paths`, which are absolute, or the error of an input with nothing to read.
 * Relative paths in the configuration start at the folder of the input that sets `include`. The
 * folder of a pipe is the working directory. `limit` is the size limit of a file, in bytes.
 */
export function findInputs(
  paths: readonly string[],
  context: ReadContext,
  limit: number,
): Root | Finding {
  const roots: Root[] = [];
  for (const path of paths) {
    const root = context.piped?.has(path) ? pipeRoot(path) : fileRoot(path);
    if ("severity" in root) return root;
    roots.push(root);
  }
  if (roots.length === 1) return roots[0]!;
  const hasInclude = ({ files }: Root) =>
    files.some((file) => {
      const source = new SourceFile(file, true, context);
      source.refresh({ file: limit, left: limit });
      return source.head().settings.include !== undefined;
    });
  const isOneFolder = roots.every(({ folder }) => folder === roots[0]!.folder);
  const folder = (isOneFolder ? roots[0] : roots.find(hasInclude))?.folder ?? Deno.cwd();
  const files = new Map(
    roots.flatMap(({ files }) => files).map(({ path, name }) => [
      path,
      { path, name: isAbsolute(name) ? name : nameIn(folder, path) },
    ]),
  );
  return {
    folder,
    files: [...files.values()],
    watch: roots.flatMap(({ watch }) => watch),
    subfolders: roots.flatMap(({ subfolders }) => subfolders),
    checksums: new Map(roots.flatMap(({ checksums = [] }) => [...checksums])),
  };
}

function fileRoot(path: string): Root | Finding {
  try {
    return findRoot(path);
  } catch (error) {
    if (!(error instanceof RootError)) throw error;
    const hint = subfolderAdvice(error.subfolders) ?? error.hint;
    return {
      severity: "error",
      rule: "config/read",
      message: error.message,
      position: { file: path },
      ...(hint === undefined ? {} : { hint }),
    };
  }
}

function pipeRoot(path: string): Root {
  const folder = Deno.cwd();
  const name = nameIn(folder, path);
  const files = [{ path, name: name.startsWith("../") ? path : name }];
  return { folder, files, watch: [], subfolders: [] };
}
