/** Locates the configuration folder and the default store, which `--store` overrides. */
import { basename, dirname, join } from "node:path";
import { isWithin } from "../../../core/config/files/paths.ts";
import { readServiceRecord, SERVICE_FOLDER, SERVICE_STORE } from "./installed_service.ts";

/**
 * Returns `data/` in the configuration folder, or the {@link separateStore} if that exists.
 * The installed service has its own store. `config` is absolute.
 */
export function defaultStore(config: string, warn?: (message: string) => void): string {
  const record = readServiceRecord();
  if (record.kind === "installed" && config === record.service.config) return SERVICE_STORE;
  if (record.kind === "damaged") {
    warn?.(record.problem);
    if (isWithin(SERVICE_FOLDER, config)) return SERVICE_STORE;
  }
  const separate = separateStore(config);
  return isFolder(separate) ? separate : dirname(separate);
}

/** Returns the default store of a configuration whose `data/` belongs to another configuration. */
export function separateStore(config: string): string {
  return join(folderOf(config), "data", `${basename(config)}.store`);
}

/** Returns the base folder for relative paths in the configuration. `config` is absolute. */
export function folderOf(config: string): string {
  return isFolder(config) ? config : dirname(config);
}

export function isFolder(path: string): boolean {
  try {
    return Deno.statSync(path).isDirectory;
  } catch {
    return false; // The code that reads the path reports the error.
  }
}
