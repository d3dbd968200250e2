/** Finds the files in a configuration's folder that have services or objects, but are not read. */
import { type ReadContext, SourceFile } from "../source_file.ts";
import { UNPARSED_LIMITS } from "./digest.ts";
import { exclusionsOf } from "./exclusions.ts";
import { type ConfigFile, findIncluded } from "./files.ts";
import type { FileLayout } from "./layout.ts";

/** `include` has the layout's entries. A file that one of them excludes with `!` is meant to be unread. */
export function unloadedFiles(
  { root, included }: FileLayout,
  include: readonly string[],
  context: ReadContext,
): ConfigFile[] {
  const loaded = new Set(included.files.map(({ path }) => path));
  const exclusions = exclusionsOf(include, root.folder);
  return findIncluded(["**"], root).files.filter((file) => {
    if (loaded.has(file.path) || exclusions.some(({ matches }) => matches(file.path))) return false;
    const source = new SourceFile(file, false, context);
    source.refresh(UNPARSED_LIMITS);
    return source.declaresItems();
  });
}
