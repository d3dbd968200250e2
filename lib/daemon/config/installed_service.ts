/** The paths of `pinnace service install`, and its record for other commands. */
import { existsSync } from "node:fs";

export const SERVICE_FOLDER = "/etc/pinnace";
export const SERVICE_ENVIRONMENT = `${SERVICE_FOLDER}/environment`;
export const SERVICE_STORE = "/var/lib/pinnace";
export const SERVICE_PROGRAM = "/usr/local/lib/pinnace";

/** Every user may read it, unlike the configuration. */
export const SERVICE_RECORD = `${SERVICE_PROGRAM}/service.json`;

export interface InstalledService {
  /** The service's `--config`. */
  readonly config: string;
  /** The configuration that it was copied from. */
  readonly source: string;
  /** The admin address at the time of installation, in the form of `--admin`. */
  readonly admin: string | undefined;
}

/** Returns undefined if no service is installed, or if this process may not read its record. */
export function installedService(): InstalledService | undefined {
  try {
    if (!existsSync(SERVICE_RECORD)) return undefined;
    return JSON.parse(Deno.readTextFileSync(SERVICE_RECORD));
  } catch {
    return undefined; // Commands then ask for their flags, and installing again repairs it.
  }
}
