/** File names in the source store. */
import { contentHash } from "../../../base/wire/hash.ts";

const NAME = /^[0-9a-f]{16}\.(source)(?:\.(tmp|damaged))?$/;

/** A file is a saved set, a partly written one, or a damaged one that was set aside. */
export type SourceFileRole = "source" | "tmp" | "damaged";

/** Returns a source's file name. It is a hash, because source names may contain any character. */
export function sourceFileName(source: string): string {
  return `${contentHash([source])}.source`;
}

/** Returns the role of a file, or undefined if the name does not belong to the source store. */
export function sourceFileRole(name: string): SourceFileRole | undefined {
  const [, extension, role] = NAME.exec(name) ?? [];
  return (role ?? extension) as SourceFileRole | undefined;
}
