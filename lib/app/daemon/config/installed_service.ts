/** The paths of `pinnace service install`, and its record for other commands. */
import { errorMessage } from "../../../base/util/error_message.ts";
import { isMapping } from "../../../base/util/is_mapping.ts";

export const SERVICE_FOLDER = "/etc/pinnace";
export const SERVICE_ENVIRONMENT = `${SERVICE_FOLDER}/environment`;
export const SERVICE_STORE = "/var/lib/pinnace";
export const SERVICE_PROGRAM = "/usr/local/lib/pinnace";

/** Every user may read it, unlike the configuration. */
export const SERVICE_RECORD = `${SERVICE_PROGRAM}/service.json`;

/** Set for the process that an installation starts to stop, replace and start the service. */
export const SWAP_VARIABLE = "PINNACE_SWAP";

export interface InstalledService {
  /** The service's `--config`. */
  readonly config: string;
  /** The configuration that it was copied from. */
  readonly source: string;
  /** The admin address at the time of installation, in the form of `--admin`. */
  readonly admin: string | undefined;
}

export type ServiceRecord =
  | { readonly kind: "none" }
  | { readonly kind: "installed"; readonly service: InstalledService }
  /** `problem` includes the remedy. */
  | { readonly kind: "damaged"; readonly problem: string };

export function readServiceRecord(): ServiceRecord {
  try {
    const service: unknown = JSON.parse(Deno.readTextFileSync(SERVICE_RECORD));
    return isService(service) ? { kind: "installed", service } : damaged("is damaged");
  } catch (error) {
    if (error instanceof SyntaxError) return damaged("is damaged");
    // A process that Deno confines to other paths has no part in the service.
    const absences = [Deno.errors.NotFound, Deno.errors.NotADirectory, Deno.errors.NotCapable];
    if (absences.some((type) => error instanceof type)) return { kind: "none" };
    return damaged(`cannot be read (${errorMessage(error).replace(/ \(os error.*/s, "")})`);
  }
}

function isService(value: unknown): value is InstalledService {
  if (!isMapping(value)) return false;
  const { config, source, admin = "" } = value;
  const isPath = (path: unknown): boolean => typeof path === "string" && path.startsWith("/");
  return isPath(config) && isPath(source) && typeof admin === "string";
}

function damaged(fault: string): ServiceRecord {
  const problem = `${SERVICE_RECORD} ${fault}; to repair it, run: sudo pinnace service install`;
  return { kind: "damaged", problem };
}
