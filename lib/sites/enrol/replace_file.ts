/** Writes the files that a command and a running instance share. */
import { lchown } from "node:fs/promises";
import { basename, dirname, join } from "node:path";
import { disk } from "../../core/store/file_system.ts";

/** Replaces a file so that a crash or a power cut leaves either the old or the new content. */
export async function replaceFile(path: string, text: string, mode: number): Promise<void> {
  const temporary = join(dirname(path), `.${basename(path)}.${crypto.randomUUID()}.tmp`);
  try {
    await Deno.writeTextFile(temporary, text, { createNew: true, mode });
    {
      using file = await Deno.open(temporary, { write: true });
      await file.sync();
    }
    await inheritOwner(temporary);
    await Deno.rename(temporary, path);
  } catch (error) {
    await Deno.remove(temporary).catch(() => {}); // It may not have been created.
    throw error;
  }
  await disk.syncFolder(dirname(path));
}

/** Gives a file of root's to the owner of its folder, so that the service can read it. */
export async function inheritOwner(path: string): Promise<void> {
  const own = await Deno.lstat(path);
  const { uid, gid } = await Deno.stat(dirname(path));
  if (own.uid === 0 && uid !== 0) await lchown(path, uid!, gid!);
}
