/** Tests whether a folder is writable by writing a file to it. */
import { join } from "node:path";
import type { FileSystem } from "./file_system.ts";

const PROBE_FILE = "probe.tmp";

/** One file system block, because a nearly full disk may still accept an empty file. */
const BLOCK = new Uint8Array(4096);

/**
 * Writes a file to `folder` and removes it.
 * Throws the file system's error on failure: NotFound if the folder does not exist.
 */
export async function probeFolder(folder: string, files: FileSystem): Promise<void> {
  const path = join(folder, PROBE_FILE);
  await removeIfExists(path, files); // a killed process may have left it behind
  try {
    await using file = await files.create(path);
    await file.write(BLOCK);
  } catch (error) {
    await removeIfExists(path, files).catch(() => {}); // report the write error instead
    throw error;
  }
  await files.remove(path);
}

async function removeIfExists(path: string, files: FileSystem): Promise<void> {
  try {
    await files.remove(path);
  } catch (error) {
    if (!(error instanceof Deno.errors.NotFound)) throw error;
  }
}
