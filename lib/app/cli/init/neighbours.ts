/** Finds the configurations that earlier runs of `init` wrote beside a new one. */
import { readdirSync } from "node:fs";
import { dirname, join, resolve } from "node:path";
import { parseHostPort, parseWildcard } from "../../../core/config/settings/address.ts";
import { sourceRule } from "../../../base/model/identity_pattern.ts";
import type { Settings } from "../../../base/model/settings.ts";
import { certificateNames, matchesHostname } from "../../../core/net/tls/identity.ts";
import { tlsPaths } from "../../../core/net/tls/tls_files.ts";
import { readCertificates } from "../certs/pem_files.ts";
import { exists, realPath } from "../certs/write_files.ts";
import { readConfig } from "../read_config.ts";
import { CONFIG_FILE, RECEIVER_ADMIN_PORT } from "./defaults.ts";

export interface Neighbour {
  readonly file: string;
  readonly settings: Settings;
}

const MAX_NEIGHBOURS = 1000;

/** Loads the usable configurations in the parent of `folder` and in its other subfolders. */
export function neighboursOf(folder: string): Neighbour[] {
  const parent = dirname(resolve(folder));
  const own = realPath(join(folder, CONFIG_FILE));
  return [".", ...entriesOf(parent)].map((name) => join(parent, name, CONFIG_FILE))
    .filter((file) => exists(file) && realPath(file) !== own).slice(0, MAX_NEIGHBOURS)
    .flatMap((file) => {
      const { settings } = readConfig(file).result;
      return settings === undefined ? [] : [{ file, settings }];
    });
}

/** Returns `preferred`, or else the first port above the receiver's that no neighbour uses. */
export function unusedAdminPort(preferred: number, neighbours: readonly Neighbour[]): number {
  const taken = new Set(
    neighbours.map(({ settings: { admin } }) =>
      admin && (parseHostPort(admin) ?? parseWildcard(admin))?.port
    ),
  );
  if (!taken.has(preferred)) return preferred;
  let port = RECEIVER_ADMIN_PORT + 1;
  while (taken.has(port)) port++;
  return port;
}

/**
 * Returns why an edge with the SPIFFE ID `id` that dials `host` could connect to none of the
 * neighbouring receivers. Returns undefined if it could, or if there is none.
 */
export async function receiverMismatch(
  neighbours: readonly Neighbour[],
  host: string,
  id: string,
): Promise<string | undefined> {
  let mismatch: string | undefined;
  for (const { file, settings: { receive } } of neighbours) {
    const cert = receive?.tls && tlsPaths(receive.tls).cert;
    if (receive === undefined || cert === undefined) continue;
    const [leaf] = await readCertificates(resolve(dirname(file), cert), "").catch(() => []);
    if (leaf === undefined) continue;
    if (!matchesHostname(certificateNames(leaf.raw), host)) {
      mismatch ??=
        `the certificate of the receiver in ${file} is not for ${host}; check --receiver`;
    } else if (sourceRule(receive.from, id, "uri") === undefined) {
      mismatch =
        `\`receive.from\` in ${file} does not allow ${id}; check --trust-domain, or add it`;
    } else return undefined;
  }
  return mismatch;
}

function entriesOf(folder: string): string[] {
  try {
    return readdirSync(folder).sort();
  } catch {
    return []; // The folder may not exist yet.
  }
}
