/**
 * Chooses the store of a configuration. A store holds services, sinks and pins, so using that of another
 * configuration could send staging services to a production mesh.
 */
import { existsSync } from "node:fs";
import { basename, dirname, resolve } from "node:path";
import { errorMessage } from "../../../base/util/error_message.ts";
import { readDigest } from "../../../core/config/files/digest.ts";
import { findIncluded } from "../../../core/config/files/files.ts";
import { makeSeed, recordsOf } from "../../../core/config/worker/seed.ts";
import {
  CONFIG_RECORD,
  type ConfigRecord,
  readConfigRecord,
  type StoredConfigRecord,
} from "../../../core/store/config_record.ts";
import type { FileSystem } from "../../../core/store/file_system.ts";
import type { Snapshot } from "../../../core/snapshot/snapshot.ts";
import { StoreError } from "../../../core/store/store.ts";
import { readSnapshotFile, storedFiles } from "../../../core/store/stored_file.ts";
import { defaultStore, folderOf, separateStore } from "../../daemon/config/store_path.ts";

/** The flags that select a store. */
export interface StoreFlags {
  readonly config: string;
  readonly store?: string;
  /** Use the store even if it belongs to another configuration. */
  readonly adoptStore?: boolean;
}

/** A store's directory, and its configuration record if that is readable. */
export interface ChosenStore {
  readonly place: string;
  readonly record: StoredConfigRecord | undefined;
}

/**
 * Chooses the store for `config`, an absolute path. Throws {@link StoreError} if `--store` names
 * the store of another configuration.
 */
export async function chooseStore(
  { config, store, adoptStore = false }: StoreFlags,
  files: FileSystem,
  warn: (message: string) => void,
): Promise<ChosenStore> {
  const place = resolve(store ?? defaultStore(config, warn));
  const record = await readConfigRecord(place, files).catch((error) => {
    warn(`ignoring ${CONFIG_RECORD} in ${place}: ${errorMessage(error)}`);
    return undefined;
  });
  const separate = separateStore(config);
  if (adoptStore || place === separate) return { place, record };
  const owner = record ? await recordedOwner(config, place, record) : inferredOwner(config, place);
  if (owner === undefined) return { place, record };
  if (!existsSync(config)) {
    throw new StoreError(`${config} does not exist; check --config`);
  }
  const conflict = `the store ${place} belongs to ${owner}, not to ${config}`;
  if (store !== undefined) {
    const remedy = "give each configuration its own --store, or add --adopt-store to take it over";
    throw new StoreError(`${conflict}; ${remedy}`);
  }
  warn(`${conflict}; using ${separate} instead`);
  return { place: separate, record: undefined };
}

/**
 * Returns the configuration that the record names, or undefined if that is `config`, possibly
 * moved, renamed or redeployed.
 */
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
  // A matching file name is weak evidence. Use it only if the file is readable and sets no
  // `instance`.
  const isSame = instance === undefined
    ? written.length > 0 && existing === undefined && basename(absolute) === basename(config)
    : instance === stored.settings.instance;
  return isSame ? undefined : existing ?? absolute;
}

/**
 * Infers the owner of a store that has no record. Returns the main file of the stored services if
 * that is another file in the directory of `config`.
 */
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

/** Returns the newest readable snapshot. Ignores errors, because opening the store reports them. */
export function newestSnapshot(place: string): Snapshot | undefined {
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
