/** Keeps `pinnace join` from destroying the key of another site, or the key for another receiver. */
import { basename, dirname, join, resolve } from "node:path";
import { formatHostPort } from "../../base/host_port.ts";
import { expandAddress } from "../../config/settings/expand_address.ts";
import { expandTlsFiles } from "../../config/settings/expand_files.ts";
import { sha256 } from "../../enrol/record.ts";
import { certificatesIn, readSiteFile } from "../../enrol/site_files.ts";
import type { Token } from "../../enrol/token.ts";
import { certificateNames } from "../../net/tls/identity.ts";
import { tlsPaths } from "../../net/tls/tls_files.ts";
import { SetupError } from "../certs/setup_error.ts";
import { tlsFilesIn } from "../certs/tls_folder.ts";
import { exists, type NewFile, realPath } from "../certs/write_files.ts";
import { CONFIG_FILE, TLS_FOLDER } from "../init/defaults.ts";
import { readConfig } from "../read_config.ts";

/**
 * Throws if the folder's key is needed elsewhere. If that cannot be ruled out, as at a receiver that
 * was set up anew, returns the copies to write before replacing it.
 */
export async function protectExistingKey(
  folder: string,
  token: Token,
  isKnownToReceiver: () => Promise<boolean>,
): Promise<NewFile[]> {
  const tls = join(folder, TLS_FOLDER);
  const [keyPath, certPath, caPath] = tlsFilesIn(tls);
  await refuseOtherIdentity(certPath, token.source);
  // An interrupted join leaves a key alone.
  if (!exists(keyPath) || !(exists(certPath) || exists(caPath))) return [];

  const config = join(folder, CONFIG_FILE);
  const dialled = addressesUsing(keyPath, config);
  const other = dialled.find((address) => address !== normalAddress(token.address));
  const hasSameCa = certificatesIn(await readSiteFile(caPath))
    .some(({ raw }) => sha256(raw) === token.ca);
  const isSameReceiver = hasSameCa && dialled.length > 0 && other === undefined;
  if (isSameReceiver || await isKnownToReceiver()) return [];
  if (other !== undefined) {
    throw new SetupError(`${keyPath} is for the receiver at ${other}, not ${token.address}`, [
      `to use both, join with another --dir, and add a sink with its TLS folder to ${config}`,
      `to leave ${other}, first change the sink's address to ${token.address}`,
    ]);
  }
  if (dialled.length === 0 && !hasSameCa) {
    throw new SetupError(`${keyPath} is for a receiver with another CA`, moveAway(tls));
  }
  return await copiesOf(tls);
}

async function refuseOtherIdentity(certPath: string, source: string): Promise<void> {
  const [leaf] = certificatesIn(await readSiteFile(certPath));
  if (leaf === undefined) return;
  const { uris, dnsNames } = certificateNames(leaf.raw);
  if (uris.includes(source)) return;
  throw new SetupError(
    `${certPath} belongs to ${uris[0] ?? dnsNames[0] ?? "another name"}, not to ${source}`,
    moveAway(dirname(certPath)),
  );
}

function moveAway(tls: string): string {
  return `choose another --dir, or move ${tls} away if its key is no longer needed`;
}

/** Returns the addresses of the sinks that present this key, as far as they can be read. */
function addressesUsing(keyPath: string, config: string): string[] {
  const settings = exists(config) ? readConfig(config).result.settings : undefined;
  return (settings?.sinks ?? []).flatMap(({ address, tls }) => {
    const expanded = tls && expandTlsFiles(tls.files, { folder: resolve(dirname(config)) });
    const key = expanded?.ok ? tlsPaths(expanded.files).key : undefined;
    if (key === undefined || realPath(key) !== realPath(keyPath)) return [];
    return normalAddress(address ?? "") ?? [];
  });
}

function normalAddress(address: string): string | undefined {
  const expanded = expandAddress(address);
  return expanded.ok ? formatHostPort(expanded.host.toLowerCase(), expanded.port) : undefined;
}

async function copiesOf(tls: string): Promise<NewFile[]> {
  const folder = join(tls, `replaced-${new Date().toISOString().replaceAll(":", "")}`);
  const files = await Promise.all(tlsFilesIn(tls).map(readSiteFile));
  return files.flatMap(({ path, onDisk: text }) =>
    text === undefined ? [] : [{ path: join(folder, basename(path)), text, secret: true }]
  );
}
