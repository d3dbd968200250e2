/** Finds the address of the instance that a command is meant for. */
import { existsSync } from "node:fs";
import { resolve } from "node:path";
import { expand } from "../../../core/config/settings/expand.ts";
import { expandTlsFiles } from "../../../core/config/settings/expand_files.ts";
import { defaultStore, folderOf } from "../../daemon/config/store_path.ts";
import type { Settings, TlsFiles } from "../../../base/model/settings.ts";
import { canonicalJson } from "../../../base/util/canonical_json.ts";
import { tlsPaths } from "../../../core/net/tls/tls_files.ts";
import { readSnapshotFile, storedFiles } from "../../../core/store/stored_file.ts";
import { describeFindings, readConfig, readWrittenSettings } from "../read_config.ts";
import { fallbackAddress, type WrittenAddress } from "./address.ts";
import { AdminError } from "./error.ts";
import type { AdminTlsFlags } from "./tls_flags.ts";

/** Options that locate a running instance and its credentials. */
export interface AdminOptions extends AdminTlsFlags {
  readonly config?: string;
  readonly store?: string;
  /** `host:port` or `https://host:port`. See {@link locate} for the default. */
  readonly admin?: string;
  /** Path of the admin token. Defaults to the token file in the store. */
  readonly tokenFile?: string;
}

/** Options whose address is settled. */
export type Located = AdminOptions & WrittenAddress & {
  /** Set if `--config` gives the listener's TLS files. They are relative to `folder`. */
  readonly listener?: { readonly tls: TlsFiles; readonly folder: string };
};

/**
 * Takes the address from `--admin`, `--config`, `PINNACE_ADMIN` or the default, in that order.
 * Throws {@link AdminError}.
 */
export function locate(options: AdminOptions | Located): Located {
  if ("origin" in options) return options;
  const { admin, config, store } = options;
  if (admin !== undefined) return { ...options, admin, origin: "--admin" };
  if (config === undefined) return { ...options, ...fallbackAddress() };
  return { ...configuredAdmin(config, store), ...options, origin: "--config" };
}

/**
 * Reads the admin address from the configuration. With TLS, the listener's client CA is also
 * trusted to verify the listener's own certificate.
 */
function configuredAdmin(
  config: string,
  store: string | undefined,
): Pick<Located, "admin" | "ca" | "listener"> {
  const { admin, adminAccess } = settingsInEffect(config, store);
  if (admin === undefined) {
    throw new AdminError("the configuration has no admin listener; use --admin host:port");
  }
  const expansion = expand(admin);
  if (!expansion.ok) throw new AdminError(`${expansion.message}; ${expansion.hint}`);
  if (adminAccess?.tls === undefined) return { admin: expansion.text };
  const listener = { tls: adminAccess.tls, folder: folderOf(resolve(config)) };
  const tls = expandTlsFiles(listener.tls, { folder: listener.folder });
  if (!tls.ok) throw new AdminError(`${tls.message}; ${tls.hint}`);
  const { ca } = tlsPaths(tls.files);
  // Certificates do not list the wildcard address, so connect to localhost.
  const address = expansion.text.replace(/^(?:0\.0\.0\.0|\[::\]):/, "localhost:");
  return {
    admin: `https://${address}`,
    listener,
    ...(ca !== undefined && existsSync(ca) && { ca }),
  };
}

/** Returns the settings of the files, or the stored ones if the files have errors. */
function settingsInEffect(config: string, store: string | undefined): Settings {
  const stored = storedSettings(store ?? defaultStore(resolve(config)));
  const written = readWrittenSettings(config);
  // Checking thousands of services takes a second, and matters only if the two disagree.
  if (written !== undefined && listenerOf(written) === listenerOf(stored ?? written)) {
    return written;
  }
  const { result, findings } = readConfig(config);
  const settings = result.settings ?? stored;
  if (settings !== undefined) return settings;
  const why = describeFindings(findings).trimEnd();
  throw new AdminError(`cannot read the configuration; use --admin host:port:\n${why}`);
}

function listenerOf({ admin, adminAccess }: Settings): string {
  return canonicalJson({ admin, tls: adminAccess?.tls });
}

/**
 * Returns the settings of the newest stored snapshot. An instance with a broken configuration runs
 * with these, and that is when an operator is likely to need `snapshots pin`.
 */
function storedSettings(store: string): Settings | undefined {
  try {
    const [newest] = storedFiles(store);
    return newest === undefined ? undefined : readSnapshotFile(newest).snapshot.settings;
  } catch {
    return undefined; // The caller reports the configuration errors and suggests --admin.
  }
}
