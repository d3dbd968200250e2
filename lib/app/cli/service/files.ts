/** Writes the service's files, with their owners and modes. */
import { dirname, join } from "node:path";
import { errorMessage } from "../../../base/util/error_message.ts";
import { isWithin } from "../../../core/config/files/paths.ts";
import { SERVICE_FOLDER } from "../../daemon/config/installed_service.ts";
import { SetupError } from "../certs/setup_error.ts";
import { exists, realPath } from "../certs/write_files.ts";
import type { Account } from "./account.ts";
import type { InstallChanges, Originals } from "./changes.ts";
import type { InstallLayout } from "./layout.ts";
import { RETRY_HINT } from "./system.ts";

/** Names with a leading dot are not read as configuration. */
export const HISTORY = `${SERVICE_FOLDER}/.installed`;
const BACKUPS = `${SERVICE_FOLDER}/.replaced`;

/** The usual unit in which file systems allocate, in bytes. */
const BLOCK = 4096;

/** The record of the last installation. It outlasts `uninstall`, as the files do. */
export interface History {
  readonly source: string;
  readonly config: string;
  readonly originals: Originals;
  /** The hash of the unit that came with the program. */
  readonly unit: string;
}

export function readHistory(): History | undefined {
  try {
    return exists(HISTORY) ? JSON.parse(Deno.readTextFileSync(HISTORY)) : undefined;
  } catch {
    throw new SetupError(`${HISTORY} is damaged`, "delete it, and run this command again");
  }
}

export function writeHistory(history: History): void {
  putFile(HISTORY, JSON.stringify(history), 0o600);
}

/** Replaces a file atomically. It follows no link, because the service may own the folder. */
export function putFile(path: string, content: string | Uint8Array, mode: number): void {
  const temporary = join(dirname(path), `.${crypto.randomUUID()}.tmp`);
  const bytes = typeof content === "string" ? new TextEncoder().encode(content) : content;
  makeFolder(dirname(path));
  try {
    using file = Deno.openSync(temporary, { write: true, createNew: true, mode });
    for (let at = 0; at < bytes.length;) at += file.writeSync(bytes.subarray(at));
    file.syncSync();
    Deno.chmodSync(temporary, mode); // whatever the umask is
    Deno.renameSync(temporary, path);
  } catch (error) {
    throw new SetupError(`cannot write ${path}: ${errorMessage(error)}`, RETRY_HINT);
  } finally {
    if (exists(temporary)) Deno.removeSync(temporary);
  }
}

/** Creates the missing folders, which all may read and only root may change, whatever the umask is. */
function makeFolder(path: string): void {
  if (exists(path)) return refuseUsersLink(path);
  makeFolder(dirname(path));
  Deno.mkdirSync(path, { mode: 0o755 });
  Deno.chmodSync(path, 0o755);
}

/** The service, or a user, could otherwise make root write to any folder. */
function refuseUsersLink(folder: string): void {
  for (let path = folder; path !== dirname(path); path = dirname(path)) {
    const info = exists(path) ? Deno.lstatSync(path) : undefined;
    if (!info?.isSymlink || info.uid === 0) continue;
    const hint = "remove it, or make root its owner with `chown -h`, and run this command again";
    throw new SetupError(`${path} is a link that belongs to uid ${info.uid}`, hint);
  }
}

/** Saves those of the files that exist, for root only. Returns a line that says where, if any do. */
export function backUp(paths: readonly string[]): string[] {
  const present = paths.filter(exists);
  if (present.length === 0) return [];
  const folder = join(BACKUPS, new Date().toISOString());
  refuseUsersLink(folder);
  Deno.mkdirSync(folder, { recursive: true, mode: 0o700 });
  for (const path of present) putFile(join(folder, path), Deno.readFileSync(path), 0o600);
  return [`Saved the previous files in ${folder}.`];
}

/** Throws if the new files, their backups and the records would not fit. */
export function requireSpace({ write }: InstallChanges): void {
  if (!exists(SERVICE_FOLDER)) return;
  const size = write.reduce((sum, { content }) => sum + 2 * (content.length + BLOCK), 8 * BLOCK);
  const probe = `${SERVICE_FOLDER}/.space`;
  putFile(probe, new Uint8Array(size), 0o600);
  Deno.removeSync(probe);
}

export function applyChanges(
  layout: InstallLayout,
  changes: InstallChanges,
  account: Account,
): void {
  Deno.mkdirSync(SERVICE_FOLDER, { recursive: true, mode: 0o750 });
  for (const folder of [...layout.folders, ...changes.remove.map(dirname)]) refuseUsersLink(folder);
  for (const folder of layout.folders) Deno.mkdirSync(folder, { recursive: true });
  for (const { from, to, content } of changes.write) {
    // The original's time lets the next installation tell which file is newer.
    const modified = Deno.statSync(from).mtime!;
    putFile(to, content, 0o600);
    Deno.utimeSync(to, modified, modified);
    grantReading([to], account);
  }
  for (const path of changes.remove) Deno.removeSync(path);
}

/** Lets the service's group read these paths and the folders above them. Their owners stay. */
export function grantReading(paths: readonly string[], { gid }: Account): void {
  const all = new Set(paths.filter(isManaged));
  for (const path of all) {
    if (path !== SERVICE_FOLDER) all.add(dirname(path));
    Deno.chownSync(path, null, gid);
    // With the set-group-ID bit, files that are added later get the group too.
    Deno.chmodSync(path, Deno.statSync(path).isDirectory ? 0o2750 : 0o640);
  }
}

/** Lets the service replace these files. */
export function grantRenewal(paths: readonly string[], { uid, gid }: Account): void {
  for (const path of paths.filter(isManaged)) {
    Deno.chownSync(path, uid, gid);
    // The sticky bit keeps the service from replacing its configuration.
    if (dirname(path) === SERVICE_FOLDER) Deno.chmodSync(SERVICE_FOLDER, 0o3770);
    else Deno.chownSync(dirname(path), uid, gid);
  }
}

/** The target of a link belongs to someone else. */
function isManaged(path: string): boolean {
  const direct = path.replace(SERVICE_FOLDER, realPath(SERVICE_FOLDER));
  return isWithin(SERVICE_FOLDER, path) && exists(path) && realPath(path) === direct;
}
