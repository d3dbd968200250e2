/**
 * Whether a folder takes files, found out by writing one.
 *
 * @module
 */
import { join } from "node:path";
import type { FileSystem } from "./file_system.ts";

/** Name of the file that is written, and removed. */
export const PROBE = "probe.tmp";

/** As much as file systems give out at once: an empty file may still find room where a block does not. Bytes. */
const BLOCK = new Uint8Array(4096);

/**
 * Writes a file into `folder` and removes it; nothing is flushed, so it seldom reaches the disk.
 * Throws the file system's error where that fails: NotFound where there is no such folder.
 */
export async function probeFolder(folder: string, files: FileSystem): Promise<void> {
  const path = join(folder, PROBE);
  await removeIfThere(path, files); // a process that was killed leaves it
  try {
    await using file = await files.create(path);
    await file.write(BLOCK);
  } catch (error) {
    await removeIfThere(path, files).catch(() => {}); // why nothing can be written is what counts
    throw error;
  }
  await files.remove(path);
}

async function removeIfThere(path: string, files: FileSystem): Promise<void> {
  try {
    await files.remove(path);
  } catch (error) {
    if (!(error instanceof Deno.errors.NotFound)) throw error;
  }
}
