/**
 * Lists over all files, of which a load makes anew only the parts of files that changed.
 *
 * @module
 */
import type { Content } from "./source_file.ts";

/** What gives the parts of some contents end to end; `partOf` is asked once for each. */
export function joined<T>(
  partOf: (content: Content) => readonly T[],
): (files: readonly { readonly content: Content }[]) => T[] {
  const parts = new WeakMap<Content, readonly T[]>();
  return (files) =>
    ([] as T[]).concat(...files.map(({ content }) => {
      if (!parts.has(content)) parts.set(content, partOf(content));
      return parts.get(content)!;
    }));
}
