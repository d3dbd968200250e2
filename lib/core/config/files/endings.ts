/** What a start must know of the earlier files to recognise one that is cut off. */

/** The item of `files.state`. It holds no text of a file, which may have secrets. */
export interface FileEndings {
  /** The files whose last good version is not known to end with a newline. All others did. */
  readonly unended: readonly string[];
  /** The files that are refused as cut off, each with the SHA-256 of its bytes. */
  readonly refused: readonly { readonly name: string; readonly hash: string }[];
}

/** The part of {@link FileEndings} that concerns one file. */
export interface FileEnding {
  readonly hadNewline: boolean;
  readonly refusedHash?: string | undefined;
}

export const UNKNOWN_ENDING: FileEnding = { hadNewline: false };

/** Returns a lookup by file name. Stores of 0.6.0 and earlier have no `endings`. */
export function endingsByName(endings: FileEndings | undefined): (name: string) => FileEnding {
  if (endings === undefined) return () => UNKNOWN_ENDING;
  const unended = new Set(endings.unended);
  const hashes = new Map(endings.refused.map(({ name, hash }) => [name, hash]));
  return (name) => ({ hadNewline: !unended.has(name), refusedHash: hashes.get(name) });
}
