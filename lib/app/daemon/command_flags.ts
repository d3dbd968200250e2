/** Works out the flags that point an admin command at this instance from any working directory. */
import { X509Certificate } from "node:crypto";
import { dirname, join } from "node:path";
import { reachableAddress } from "../admin/address.ts";
import type { Suggest } from "../../base/util/shell.ts";
import { readSmallFile } from "../../base/util/small_file.ts";
import { parseHostPort } from "../../core/config/settings/address.ts";
import { expandTlsFiles } from "../../core/config/settings/expand_files.ts";
import type { TlsFiles } from "../../base/model/settings.ts";
import { loadX509 } from "../../core/net/tls/load_x509.ts";
import { pemBlocks } from "../../core/net/tls/pem.ts";
import { MAX_FILE_SIZE, tlsPaths } from "../../core/net/tls/tls_files.ts";

/** Builds the commands in messages for the operator. They have local paths, so no peer gets them. */
export interface Commands {
  /** For the commands that call the admin API. */
  readonly admin: Suggest;
  /** For the commands that read the configuration. */
  readonly offline: Suggest;
}

/** Returns the flags that reach and verify the admin listener at the bound address. */
export async function listenerFlags(
  bound: string,
  tls: TlsFiles | undefined,
  folder: string,
): Promise<string[]> {
  const address = reachableAddress(bound);
  if (tls === undefined) return ["--admin", address];
  const { ca, serverName } = await verificationOf(address, tls, folder);
  return [
    ...["--admin", `https://${address}`],
    ...ca === undefined ? [] : ["--ca", ca],
    ...serverName === undefined ? [] : ["--server-name", serverName],
  ];
}

interface Verification {
  readonly ca?: string;
  readonly serverName?: string;
}

/** Returns the TLS options with which a client can verify the listener at `address`. */
export function verificationOf(
  address: string,
  tls: TlsFiles,
  folder: string,
): Promise<Verification> {
  // The files can change at any time. The command then explains which flag it lacks.
  return readVerification(parseHostPort(address)!.host, tls, folder).catch(() => ({}));
}

async function readVerification(
  host: string,
  tls: TlsFiles,
  folder: string,
): Promise<Verification> {
  const expanded = expandTlsFiles(tls, { folder });
  if (!expanded.ok) return {};
  const { cert, ca } = tlsPaths(expanded.files);
  const chain = await readCertificates(cert);
  const { certificateNames, matchesHostname } = await loadX509();
  const names = certificateNames(chain[0]!.raw);
  const name = names.dnsNames[0]?.replace("*", "admin") ?? names.addresses[0];
  // `ca` may sign only the certificates of clients.
  const trusted = await findIssuer(chain, [ca, cert, join(dirname(cert!), "ca.crt")]);
  return {
    ...(trusted !== undefined && { ca: trusted }),
    ...(name !== undefined && !matchesHostname(names, host) && { serverName: name }),
  };
}

/** Returns the first file with a certificate that has signed one of the chain. */
async function findIssuer(
  chain: readonly X509Certificate[],
  paths: readonly (string | undefined)[],
): Promise<string | undefined> {
  const hasSigned = (issuer: X509Certificate) =>
    chain.some((one) => one.issuer === issuer.subject && one.verify(issuer.publicKey));
  for (const path of paths) if ((await readCertificates(path)).some(hasSigned)) return path;
  return undefined;
}

async function readCertificates(path: string | undefined): Promise<X509Certificate[]> {
  const file = path === undefined ? undefined : await readSmallFile(path, MAX_FILE_SIZE);
  const blocks = file?.ok ? pemBlocks(file.text, /^CERTIFICATE$/) : [];
  return blocks.map(({ text }) => new X509Certificate(text));
}
