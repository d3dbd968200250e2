/** Lists folders, and keeps checksums by which a poll can tell cheaply that they are unchanged. */
import { join } from "node:path";

/** Checksums of the entries of folders, by absolute path. */
export type Checksums = Map<string, number>;

/** Lists a folder and records its checksum. File system errors propagate. */
export function readEntries(folder: string, checksums?: Checksums): Deno.DirEntry[] {
  const entries = [...Deno.readDirSync(folder)];
  // If two listings differ, the first checksum makes the next poll look again.
  if (checksums?.has(folder) === false) checksums.set(folder, checksumOf(folder, entries));
  return entries;
}

/** Returns whether each folder can be read and still has its checksum. */
export function areUnchanged(checksums: Checksums): boolean {
  try {
    return checksums.entries().every(([folder, checksum]) =>
      checksumOf(folder, Deno.readDirSync(folder)) === checksum
    );
  } catch {
    return false; // listing the folder reports the error
  }
}

/** Returns whether an entry is a folder, or a symlink to one. */
export function isFolder(folder: string, entry: Deno.DirEntry): boolean {
  if (!entry.isSymlink) return entry.isDirectory;
  try {
    return Deno.statSync(join(folder, entry.name)).isDirectory;
  } catch {
    return false; // a dangling symlink; reading it reports the error
  }
}

/** Adds up a hash of each name and type, so that the order does not matter. */
function checksumOf(folder: string, entries: Iterable<Deno.DirEntry>): number {
  let sum = 0;
  for (const entry of entries) {
    const { name, isSymlink } = entry;
    let hash = 1 + Number(isSymlink) + 2 * Number(isFolder(folder, entry));
    for (let at = 0; at < name.length; at++) {
      hash = Math.imul(hash ^ name.charCodeAt(at), 0x9e3779b1);
      hash ^= hash >>> 15;
    }
    sum += hash >>> 0;
  }
  return sum;
}
