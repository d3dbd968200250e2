/**
 * Chooses the store of a configuration. A store holds services, sinks and pins, so using that of another
 * configuration could send staging services to a production mesh.
 *
 * @module
 */
import { existsSync } from "node:fs";
import { basename, dirname, resolve } from "node:path";
import { errorMessage } from "../../base/error_message.ts";
import { readDigest } from "../../config/files/digest.ts";
import { findIncluded } from "../../config/files/files.ts";
import { makeSeed, recordsOf } from "../../config/worker/seed.ts";
import {
  CONFIG_RECORD,
  type ConfigRecord,
  readConfigRecord,
  type StoredConfigRecord,
} from "../../store/config_record.ts";
import type { FileSystem } from "../../store/file_system.ts";
import type { Snapshot } from "../../snapshot/snapshot.ts";
import { StoreError } from "../../store/store.ts";
import { readSnapshotFile, storedFiles } from "../../store/stored_file.ts";
import { defaultStore, folderOf, separateStore } from "../../daemon/config/store_place.ts";

/** The flags that select a store. */
export interface StoreFlags {
  readonly config: string;
  readonly store?: string;
  /** Use the store even if it belongs to another configuration. */
  readonly adoptStore?: boolean;
}

/** A store's folder, and its record if it has a readable one. */
export interface ChosenStore {
  readonly place: string;
  readonly record: StoredConfigRecord | undefined;
}

/** `config` is absolute. Throws {@link StoreError} if `--store` names the store of another configuration. */
export async function chooseStore(
  { config, store, adoptStore = false }: StoreFlags,
  files: FileSystem,
  warn: (message: string) => void,
): Promise<ChosenStore> {
  const place = resolve(store ?? defaultStore(config));
  const record = await readConfigRecord(place, files).catch((error) => {
    warn(`ignoring ${CONFIG_RECORD} in ${place}: ${errorMessage(error)}`);
    return undefined;
  });
  const separate = separateStore(config);
  if (adoptStore || place === separate) return { place, record };
  const owner = record ? await recordedOwner(config, place, record) : inferredOwner(config, place);
  if (owner === undefined) return { place, record };
  if (!existsSync(config)) {
    throw new StoreError(`${config} is not there; check what --config names`);
  }
  const conflict = `the store ${place} belongs to ${owner}, not to ${config}`;
  if (store !== undefined) {
    const remedy = "give each configuration its own --store, or add --adopt-store to take it over";
    throw new StoreError(`${conflict}; ${remedy}`);
  }
  warn(`${conflict}; using ${separate} instead`);
  return { place: separate, record: undefined };
}

/** The recorded configuration, unless `config` is that one, possibly moved, renamed or redeployed. */
async function recordedOwner(
  config: string,
  place: string,
  { config: { absolute, relative }, loaded }: ConfigRecord,
): Promise<string | undefined> {
  const paths = [resolve(place, relative), absolute];
  const isConfig = (path: string) => realPath(path) === realPath(config);
  if (paths.some((path) => isConfig(path) || isConfig(dirname(path)))) return undefined;
  const stored = newestSnapshot(place);
  if (stored === undefined) return undefined;
  const existing = paths.find((path) => existsSync(path));
  if (existing !== undefined && folderOf(existing) === folderOf(config)) return existing;
  if (loaded !== undefined && loaded.main === readDigest(config, [])?.main) return undefined;
  const { readConfig } = await import("../read_config.ts");
  const { written } = readConfig(config);
  const instance = written.map(({ settings }) => settings.instance).find(Boolean);
  // A file name proves little, so it counts only for a file that is readable and names no instance.
  const isSame = instance === undefined
    ? written.length > 0 && existing === undefined && basename(absolute) === basename(config)
    : instance === stored.settings.instance;
  return isSame ? undefined : existing ?? absolute;
}

/** For a store without a record: the main file of its services, if that is another file beside `config`. */
function inferredOwner(config: string, place: string): string | undefined {
  const folder = folderOf(config);
  const stored = folder === config ? undefined : newestSnapshot(place);
  if (stored === undefined) return undefined;
  const { services, manifests } = recordsOf(makeSeed(stored, stored.settings));
  const names = new Set([...services, ...manifests].map(({ file }) => file));
  if (names.has(basename(config))) return undefined;
  const { covers } = findIncluded(stored.settings.include, { folder, files: [], watch: [] });
  return names.values().filter((name) => !name.includes("/") && !covers(name))
    .map((name) => resolve(folder, name)).find((path) => existsSync(path));
}

/** Errors are ignored here because opening the store reports them. */
function newestSnapshot(place: string): Snapshot | undefined {
  for (const path of attempt(() => storedFiles(place)) ?? []) {
    const stored = attempt(() => readSnapshotFile(path));
    if (stored !== undefined) return stored.snapshot;
  }
  return undefined;
}

function realPath(path: string): string {
  return attempt(() => Deno.realPathSync(path)) ?? path;
}

function attempt<T>(read: () => T): T | undefined {
  try {
    return read();
  } catch {
    return undefined;
  }
}
