/** Reads stored snapshots without owning the store. Nothing is locked, set aside or written. */
import { dirname, join } from "node:path";
import { missingBasesMessage } from "./lineage.ts";
import {
  decodeHead,
  decodeSnapshot,
  MAX_HEAD,
  SNAPSHOT_NAME,
  SnapshotFileError,
} from "./snapshot_file.ts";
import type { StoredSnapshot } from "./store.ts";

/**
 * Returns the paths of a store's snapshots, newest first, or an empty list if `folder` is not a
 * store. `folder` may be the store or its `snapshots` subfolder.
 */
export function storedFiles(folder: string): readonly string[] {
  for (const place of [join(folder, "snapshots"), folder]) {
    const names = namesIn(place).filter((name) => SNAPSHOT_NAME.exec(name)?.[2] === undefined);
    const found = names.filter((name) => SNAPSHOT_NAME.test(name));
    if (found.length > 0) return found.sort().reverse().map((name) => join(place, name));
  }
  return [];
}

/** Returns whether a file starts like a snapshot. Throws the file system's error if unreadable. */
export function isSnapshotFile(path: string): boolean {
  using file = Deno.openSync(path);
  const bytes = new Uint8Array(MAX_HEAD);
  const length = file.readSync(bytes) ?? 0;
  try {
    decodeHead(bytes.subarray(0, length));
    return true;
  } catch (error) {
    if (!(error instanceof SnapshotFileError)) throw error;
    return error.reason === "newer"; // reading the file reports the unsupported format
  }
}

/** Reads and verifies a snapshot. Throws {@link SnapshotFileError} or the file system's error. */
export function readSnapshotFile(path: string): StoredSnapshot {
  const bytes = Deno.readFileSync(path);
  const { bases } = decodeHead(bytes);
  return decodeSnapshot(bytes, bases && readBase(dirname(path), bases).snapshot);
}

function readBase(folder: string, bases: readonly string[]): StoredSnapshot {
  let cause: unknown;
  for (const name of bases) {
    try {
      return decodeSnapshot(Deno.readFileSync(join(folder, name)));
    } catch (error) {
      cause = error;
    }
  }
  throw new SnapshotFileError("damaged", missingBasesMessage(bases), { cause });
}

function namesIn(folder: string): string[] {
  try {
    return Array.from(Deno.readDirSync(folder), ({ name }) => name);
  } catch (error) {
    if (error instanceof Deno.errors.NotFound || error instanceof Deno.errors.NotADirectory) {
      return [];
    }
    throw error;
  }
}
