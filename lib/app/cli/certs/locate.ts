/** Finds the TLS folder that an argument stands for, and the CAs near it. */
import { basename, dirname, join, relative, resolve } from "node:path";
import { isFolder } from "../../daemon/config/store_path.ts";
import type { TlsFiles } from "../../../base/model/settings.ts";
import { tlsPaths } from "../../../core/net/tls/tls_files.ts";
import { CONFIG_FILE, TLS_FOLDER } from "../init/defaults.ts";
import { readConfig } from "../read_config.ts";
import { CA_FOLDER } from "./defaults.ts";
import { SetupError } from "./setup_error.ts";
import { exists, isInside, realPath } from "./write_files.ts";

/**
 * Returns the TLS folder that `path` stands for. That is `path` itself, unless it is a `tls.crt` or
 * the folder of a configuration. Throws if the configuration leaves the choice open.
 */
export function tlsFolderAt(path: string): string {
  if (basename(path) === "tls.crt" && !isFolder(path)) return dirname(path);
  const config = join(path, CONFIG_FILE);
  const used = exists(config) ? foldersUsedBy(config) : [];
  if (used.includes(resolve(path))) return path;
  if (used.length === 1 && isInside(used[0]!, path)) return join(path, relative(path, used[0]!));
  if (used.length > 0) {
    throw new SetupError(
      `${path} is not a TLS folder; it holds ${CONFIG_FILE}`,
      `name a TLS folder that the configuration uses: ${used.join(", ")}`,
    );
  }
  const nested = join(path, TLS_FOLDER);
  const isNested = exists(config) || !exists(join(path, "tls.crt"));
  return isNested && exists(join(nested, "tls.crt")) ? nested : path;
}

/** Returns the folders with a CA and its key near the working directory or a TLS folder. */
export function casNear(tlsFolder: string): string[] {
  const [here, target] = [realPath("."), realPath(tlsFolder)];
  const site = exists("tls.key") ? dirname(here) : here;
  const parents = [here, site, dirname(site), dirname(target), dirname(dirname(target))];
  return [...new Set(parents)].map((parent) => join(parent, CA_FOLDER))
    .filter((folder) => ["ca.crt", "ca.key"].every((name) => exists(join(folder, name))))
    .map((folder) => isInside(folder, dirname(site)) ? relative(here, folder) || "." : folder);
}

/** Returns the absolute folders of each `tls.crt` in a configuration; none if it does not load. */
function foldersUsedBy(config: string): string[] {
  const certificates = tlsFilesOf(readConfig(config).result.settings)
    .map((files) => tlsPaths(files).cert ?? "").filter((cert) => basename(cert) === "tls.crt");
  return [...new Set(certificates.map((cert) => resolve(dirname(config), dirname(cert))))];
}

/** Searches all settings, because each kind of sink and source has its own shape. */
function tlsFilesOf(value: unknown): TlsFiles[] {
  if (typeof value !== "object" || value === null) return [];
  const isFiles = "kind" in value && (value.kind === "folder" || value.kind === "files");
  return isFiles ? [value as TlsFiles] : Object.values(value).flatMap(tlsFilesOf);
}
