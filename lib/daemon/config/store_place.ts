/**
 * Where the configuration's folder is, and the store unless `--store` says.
 *
 * @module
 */
import { basename, dirname, join } from "node:path";

/** `data/` in the configuration's folder, unless it has a {@link separateStore}. `config` is absolute. */
export function defaultStore(config: string): string {
  const separate = separateStore(config);
  return isFolder(separate) ? separate : dirname(separate);
}

/** The default store of a configuration whose `data/` belongs to another one. */
export function separateStore(config: string): string {
  return join(folderOf(config), "data", `${basename(config)}.store`);
}

/** The folder that relative paths of the configuration start from. `config` is absolute. */
export function folderOf(config: string): string {
  return isFolder(config) ? config : dirname(config);
}

function isFolder(path: string): boolean {
  try {
    return Deno.statSync(path).isDirectory;
  } catch {
    return false; // whoever reads it says what is wrong with it
  }
}
