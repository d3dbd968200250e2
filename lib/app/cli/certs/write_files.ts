/** Writes a set of files completely or not at all. */
import { lstatSync } from "node:fs";
import { basename, dirname, isAbsolute, join, relative, resolve, sep } from "node:path";
import { errorMessage } from "../../../base/util/error_message.ts";
import { SetupError } from "./setup_error.ts";

export interface NewFile {
  readonly path: string;
  readonly text: string | Uint8Array;
  /** Whether only the owner may read the file, from its creation on. */
  readonly secret?: boolean;
  /** Whether an existing file may be replaced. */
  readonly replace?: boolean;
}

/** Reverts one step of a failed write. */
type Undo = () => Promise<void>;

/**
 * Writes every file under a temporary name, and then moves each into place, so that a reader sees
 * only complete files. Creates missing folders. After a failure, restores what was there before and
 * throws a {@link SetupError}.
 */
export async function writeFiles(files: readonly NewFile[]): Promise<void> {
  const newFolders: string[] = [];
  const temporaries: string[] = [];
  const temporaryFor = (path: string): string => {
    temporaries.push(join(dirname(path), `.${basename(path)}.${crypto.randomUUID()}.tmp`));
    return temporaries.at(-1)!;
  };
  const moves: { readonly path: string; readonly run: () => Promise<void> }[] = [];
  let current = "";
  let failure: SetupError | undefined;
  const reverts: Undo[] = [];
  try {
    for (const file of files) {
      current = file.path;
      // A symbolic link stays, and its target is replaced.
      const path = file.replace ? realPath(file.path) : file.path;
      await makeFolder(dirname(path), newFolders);
      const old = file.replace && exists(path) ? await Deno.stat(path) : undefined;
      if (old?.isFile === false) throw new Error("it is not a regular file");
      const staged = temporaryFor(path);
      await stage(staged, file, old);
      const backup = old && temporaryFor(path);
      if (backup) await Deno.link(path, backup).catch(() => Deno.copyFile(path, backup));
      const run = async (): Promise<void> => {
        await (backup ? Deno.rename(staged, path) : moveUnlessExists(staged, path));
        reverts.push(() => backup ? Deno.rename(backup, path) : Deno.remove(path));
      };
      moves.push({ path: file.path, run });
    }
    for (const { path, run } of moves) {
      current = path;
      await run();
    }
  } catch (error) {
    failure = cannotWrite(current, error);
  }
  if (failure) await runAll(reverts.toReversed());
  await runAll(temporaries.map((path) => () => Deno.remove(path)));
  if (failure === undefined) return;
  await runAll(newFolders.toReversed().map((path) => () => Deno.remove(path)));
  throw failure;
}

/** Explains a failure that left all files as they were. */
export function cannotWrite(path: string, error: unknown): SetupError {
  const reason = errorMessage(error).replace(/ \(os error \d+\).*$/s, "");
  const hint = "check the path, its permissions and the free space; nothing was changed";
  return new SetupError(`cannot write ${path}: ${reason}`, hint);
}

/** Throws a {@link SetupError} with this hint if one of the paths exists. */
export function refuseExisting(paths: readonly string[], hint: string): void {
  const taken = paths.find(exists);
  if (taken !== undefined) throw new SetupError(`${taken} already exists`, hint);
}

/** Whether anything has this name, even a broken symbolic link. */
export function exists(path: string): boolean {
  try {
    lstatSync(path);
    return true;
  } catch {
    return false;
  }
}

/** Whether `path` is `folder` or below it, after following symbolic links. Neither need exist. */
export function isInside(path: string, folder: string): boolean {
  const way = relative(realPath(folder), realPath(path));
  return way.split(sep)[0] !== ".." && !isAbsolute(way);
}

/** Resolves the symbolic links in the part of `path` that exists. */
export function realPath(path: string): string {
  const absolute = resolve(path);
  try {
    return Deno.realPathSync(absolute);
  } catch {
    const parent = dirname(absolute);
    return parent === absolute ? absolute : join(realPath(parent), basename(absolute));
  }
}

async function makeFolder(path: string, newFolders: string[]): Promise<void> {
  if (exists(path) || dirname(path) === path) return;
  await makeFolder(dirname(path), newFolders);
  await Deno.mkdir(path, { recursive: true }); // Another command may create it at the same time.
  newFolders.push(path);
}

/** A replacement keeps the owner and group access of the `old` file, for a service that reads it. */
async function stage(path: string, { text, secret }: NewFile, old?: Deno.FileInfo): Promise<void> {
  using file = await Deno.open(path, {
    write: true,
    createNew: true,
    mode: secret ? 0o600 : 0o644,
  });
  const bytes = typeof text === "string" ? new TextEncoder().encode(text) : text;
  for (let at = 0; at < bytes.length;) at += await file.write(bytes.subarray(at));
  await file.sync();
  if (old === undefined || Deno.build.os === "windows") return;
  if (!secret) await Deno.chmod(path, old.mode! & 0o777);
  // Only root may give a file away.
  const isSameGroup = await Deno.chown(path, old.uid, old.gid).then(() => true, () => false);
  if (secret && isSameGroup && (old.mode! & 0o044) === 0o040) await Deno.chmod(path, 0o640);
}

/** Unlike a rename, a hard link fails if another process has created the file meanwhile. */
async function moveUnlessExists(from: string, to: string): Promise<void> {
  try {
    await Deno.link(from, to);
  } catch (error) {
    if (exists(to)) throw error;
    await Deno.rename(from, to); // the file system has no hard links
  }
}

/** Runs clean-up steps in order. A step that fails must not hide the original error. */
async function runAll(steps: readonly Undo[]): Promise<void> {
  for (const step of steps) await step().catch(() => {});
}
