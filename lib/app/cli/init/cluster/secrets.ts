/**
 * Prepares the content of the chart's Secrets. Each comes from a folder of the same name, so that a
 * repeated run gives the same Secrets.
 */
import { randomBytes } from "node:crypto";
import { basename, join } from "node:path";
import { readSmallFile } from "../../../../base/util/small_file.ts";
import { formatCertDate } from "../../../../core/net/tls/format_date.ts";
import { certificateNames, matchesHostname } from "../../../../core/net/tls/identity.ts";
import { certificatesToPem, keyToPem } from "../../../../core/net/tls/pem.ts";
import { certificatesOf, MAX_FILE_SIZE, privateKeyOf } from "../../../../core/net/tls/tls_files.ts";
import { type CaFlags, caPaths } from "../../certs/authority.ts";
import { CA_DAYS } from "../../certs/defaults.ts";
import { parseName } from "../../certs/names.ts";
import { SetupError } from "../../certs/setup_error.ts";
import { prepareIssue, refuseCaKeyIn, tlsFilesIn } from "../../certs/tls_folder.ts";
import { exists } from "../../certs/write_files.ts";
import { prepareCa, type Prepared } from "../init.ts";
import type { ClusterRequest } from "./request.ts";

export const TLS_SECRET = "receiver-tls";
export const STATUS_SECRET = "receiver-status";

/** The text of each key of a Secret. */
export type SecretData = Readonly<Record<string, string>>;

export interface PreparedSecret extends Prepared {
  readonly data: SecretData;
}

/** `live` is the cluster's Secret. Sites may depend on it, so no second CA is made beside it. */
export async function prepareTlsSecret(
  request: ClusterRequest,
  flags: CaFlags,
  live: SecretData | undefined,
): Promise<PreparedSecret> {
  if (live !== undefined) {
    return keepTls(live, `the Secret ${request.receiverNamespace}/${TLS_SECRET}`, request.host);
  }
  const folder = join(request.folder, TLS_SECRET);
  refuseCaKeyIn(folder, caPaths(flags).key);
  const paths = tlsFilesIn(folder);
  if (!paths.some(exists)) return await issueTls(folder, request.host, flags);
  const data: Record<string, string> = {};
  for (const path of paths) data[basename(path)] = await readExisting(path);
  return keepTls(data, folder, request.host);
}

export async function prepareStatusSecret(
  { folder }: ClusterRequest,
  live: SecretData | undefined,
): Promise<PreparedSecret> {
  if (live !== undefined) return { data: live, files: [], report: [] };
  const path = join(folder, STATUS_SECRET, "token");
  if (exists(path)) return { data: { token: await readExisting(path) }, files: [], report: [] };
  const token = `${randomBytes(32).toString("hex")}\n`;
  return {
    data: { token },
    files: [{ path, text: token, secret: true }],
    report: [`Wrote ${path}: the password of the status page.`],
  };
}

/** Reads a file of an earlier run. */
export async function readExisting(path: string): Promise<string> {
  const read = await readSmallFile(path, MAX_FILE_SIZE);
  if (read.ok && read.text.trim() !== "") return read.text;
  const hint = "restore it, or start again in another folder with --dir";
  throw new SetupError(`${path} ${read.ok ? "is empty" : read.reason}`, hint);
}

async function issueTls(folder: string, host: string, flags: CaFlags): Promise<PreparedSecret> {
  const now = Date.now();
  const { ca, files, report } = await prepareCa(flags, now);
  // Sites cannot renew at a receiver whose own certificate has expired.
  const request = { folder, names: [parseName(host)], days: CA_DAYS, replace: false };
  const issued = await prepareIssue(ca, { ...request, roles: ["server"] }, now);
  return {
    data: Object.fromEntries(issued.files.map(({ path, text }) => [basename(path), String(text)])),
    files: [...files, ...issued.files],
    report: [...report, `Wrote ${folder}: ${issued.description}.`],
  };
}

/** Checks existing files. It copies only what each should hold, because a CA file may have a key. */
function keepTls(files: SecretData, place: string, host: string): PreparedSecret {
  const chain = certificatesOf(files["tls.crt"] ?? "", `tls.crt in ${place}`);
  const cas = certificatesOf(files["ca.crt"] ?? "", `ca.crt in ${place}`);
  const key = privateKeyOf(files["tls.key"] ?? "", `tls.key in ${place}`);
  const leaf = chain[0]!;
  const expiry = Date.parse(leaf.validTo);
  const unusable = (reason: string): SetupError =>
    new SetupError(`the certificate in ${place} ${reason}; nothing was changed`, [
      "replace it with one from the same CA; see `pinnace certs issue --help`",
      "for another receiver, choose another --dir and --receiver-namespace",
    ]);
  if (!matchesHostname(certificateNames(leaf.raw), host)) throw unusable(`is not for ${host}`);
  if (!leaf.checkPrivateKey(key)) throw unusable("does not match its key");
  if (expiry < Date.now()) throw unusable(`expired on ${formatCertDate(expiry)}`);
  const data = {
    "tls.key": keyToPem(key),
    "tls.crt": certificatesToPem(chain),
    "ca.crt": certificatesToPem(cas),
  };
  return { data, files: [], report: [] };
}
