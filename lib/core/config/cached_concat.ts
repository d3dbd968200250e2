/** Builds lists that span all files, recomputing only the parts of files that changed. */
import type { FileContent } from "./source_file.ts";

/** Returns a function that concatenates the parts of all files. `partOf` is cached per content. */
export function cachedConcat<T>(
  partOf: (content: FileContent) => readonly T[],
): (files: readonly { readonly content: FileContent }[]) => T[] {
  const parts = new WeakMap<FileContent, readonly T[]>();
  return (files) =>
    ([] as T[]).concat(...files.map(({ content }) => {
      if (!parts.has(content)) parts.set(content, partOf(content));
      return parts.get(content)!;
    }));
}
