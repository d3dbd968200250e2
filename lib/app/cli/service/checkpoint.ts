/** Lets a failed installation put back the files that the service was running with. */
import { Buffer } from "node:buffer";
import { lchownSync, lutimesSync, rmSync, symlinkSync } from "node:fs";
import { exists } from "../certs/write_files.ts";
import { putFile } from "./files.ts";

export type Restore = () => void;

/** Remembers each file with its owner, mode and time, or that it does not exist. */
export function checkpoint(paths: readonly string[]): Restore {
  const steps = paths.map(remember);
  return () => steps.forEach((restore) => restore());
}

function remember(path: string): Restore {
  if (!exists(path)) return () => rmSync(path, { force: true });
  const { isSymlink, mode, uid, gid, mtime } = Deno.lstatSync(path);
  if (isSymlink) {
    const target = Deno.readLinkSync(path);
    return () => {
      rmSync(path, { force: true });
      symlinkSync(target, path);
    };
  }
  const content = Deno.readFileSync(path);
  return () => {
    // On a full disk, the write that failed has left the file as it was.
    const isIntact = exists(path) && Deno.lstatSync(path).mode === mode &&
      Buffer.from(content).equals(Deno.readFileSync(path));
    if (!isIntact) putFile(path, content, mode! & 0o777);
    lchownSync(path, uid!, gid!);
    // The next installation compares the times.
    lutimesSync(path, mtime!, mtime!);
  };
}
