/** Gives the service the store that its configuration has used so far. */
import { rmSync } from "node:fs";
import { relative } from "node:path";
import { SERVICE_STORE } from "../../daemon/config/installed_service.ts";
import { isFolder } from "../../daemon/config/store_path.ts";
import { ConfigRecordStore, readConfigRecord } from "../../../core/store/config_record.ts";
import { disk } from "../../../core/store/file_system.ts";
import { holdStore, StoreLockedError } from "../../../core/store/store_lock.ts";
import { SetupError } from "../certs/setup_error.ts";
import { exists, realPath } from "../certs/write_files.ts";
import { runTool } from "./system.ts";

/** Exists while a copy is incomplete. The store may be a mount point, so no rename can finish it. */
const COPYING = `${SERVICE_STORE}/.copying`;

/** Copies the store at `place`, unless the service has one. Returns the lines to print. */
export async function copyStore(place: string): Promise<string[]> {
  if (!isOtherStore(place)) return [];
  using _lock = await hold(place);
  if (!needsCopy(place)) {
    return [`Kept the store ${SERVICE_STORE}. The service does not use ${place}.`];
  }
  Deno.mkdirSync(COPYING, { recursive: true, mode: 0o700 });
  // An interrupted copy may have left a link, and the store's owner may have made any.
  const options = ["-R", "--preserve=timestamps", "--remove-destination"];
  await runTool("cp", ...options, `${place}/.`, SERVICE_STORE);
  await runTool("find", `${SERVICE_STORE}/`, "!", "-type", "f", "!", "-type", "d", "-delete");
  rmSync(`${SERVICE_STORE}/lock`, { force: true });
  await runTool("sync", "--file-system", SERVICE_STORE);
  Deno.removeSync(COPYING);
  return [`Copied the store ${place} to ${SERVICE_STORE}.`];
}

/** Whether {@link copyStore} would copy anything. */
export function needsCopy(place: string): boolean {
  return isOtherStore(place) && (!hasFiles(SERVICE_STORE) || exists(COPYING));
}

/** Reverts {@link copyStore}. The original stays in use, so a later installation must copy it again. */
export async function dropCopiedStore(): Promise<void> {
  if (!isFolder(SERVICE_STORE)) return;
  await runTool(
    "find",
    `${SERVICE_STORE}/`,
    "-mindepth",
    "1",
    "!",
    "-name",
    "lost+found",
    "-delete",
  );
}

/** Makes the store belong to the service's user and to `config`. The service must be stopped. */
export async function adoptStore(config: string): Promise<void> {
  if (!isFolder(SERVICE_STORE)) return;
  // The service reports a damaged record, and starts without it.
  const stored = await readConfigRecord(SERVICE_STORE, disk).catch(() => undefined);
  if (stored !== undefined && stored.config.absolute !== config) {
    const { copied, ...record } = stored;
    const paths = { absolute: config, relative: relative(SERVICE_STORE, config) };
    const id = JSON.stringify({ ...record, config: paths, outdated: record.outdated || copied });
    const records = new ConfigRecordStore(SERVICE_STORE, disk, () => Promise.resolve());
    await records.save({ id }, { signal: new AbortController().signal });
  }
  await runTool("chown", "-R", "pinnace:pinnace", realPath(SERVICE_STORE));
}

async function hold(place: string): Promise<Disposable | undefined> {
  try {
    return await holdStore(place);
  } catch (error) {
    if (!(error instanceof StoreLockedError)) throw error;
    const holder = error.owner ? `process ${error.owner.pid}` : "another process";
    const hint = "stop it, and run this command again";
    throw new SetupError(`${holder} already runs this configuration`, hint);
  }
}

function isOtherStore(place: string): boolean {
  return hasFiles(place) && realPath(place) !== realPath(SERVICE_STORE);
}

function hasFiles(folder: string): boolean {
  return isFolder(folder) &&
    [...Deno.readDirSync(folder)].some(({ name }) => name !== "lost+found");
}
