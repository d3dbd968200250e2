/**
 * Reads and validates the certificate, key and CA files, so that a mistake produces a clear error
 * instead of a failed handshake. The contents are not cached.
 */
import { createPrivateKey, type KeyObject, X509Certificate } from "node:crypto";
import { basename, join } from "node:path";
import tls from "node:tls";
import { errorMessage } from "../../../base/util/error_message.ts";
import type { TlsFiles } from "../../../base/model/settings.ts";
import { formatCertDate } from "./format_date.ts";
import { loadX509 } from "./load_x509.ts";
import { pemBlocks } from "./pem.ts";
import { textInUse } from "./renewed_files.ts";
import { denial, readSmallFile } from "../../../base/util/small_file.ts";

/** The PEM contents of the files. Each is absent if it is not configured or not in the folder. */
export interface TlsMaterial {
  readonly cert?: string;
  readonly key?: string;
  readonly ca?: string;
}

/** A problem with the TLS files. `hint` gives the remedy. */
export class TlsFilesError extends Error {
  override readonly name = "TlsFilesError";
  readonly hint: string;

  constructor(message: string, hint: string) {
    super(message);
    this.hint = hint;
  }
}

/** The remedy for a missing certificate. */
export const ISSUE_HINT = "to create one, see `pinnace certs issue --help`";

/** Returns the remedy for an expiring certificate. */
export function renewHint(files: TlsFiles): string {
  const { cert = "" } = tlsPaths(files);
  if (basename(cert) !== "tls.crt") return "renew it";
  return `renew it: copy ${cert} to the CA's machine, run \`pinnace certs renew tls.crt\` there, ` +
    "and copy it back";
}

/** Maximum size of a file, in bytes. */
export const MAX_FILE_SIZE = 1024 * 1024;

/** Returns the file paths. A folder uses the file names of Kubernetes and cert-manager. */
export function tlsPaths(files: TlsFiles): { cert?: string; key?: string; ca?: string } {
  if (files.kind === "files") {
    const { cert, key, ca } = files;
    return {
      ...(cert === undefined ? {} : { cert }),
      ...(key === undefined ? {} : { key }),
      ...(ca === undefined ? {} : { ca }),
    };
  }
  const { folder } = files;
  return {
    cert: join(folder, "tls.crt"),
    key: join(folder, "tls.key"),
    ca: join(folder, "ca.crt"),
  };
}

/**
 * Reads the files (absolute paths). A file may be missing from a folder, but a file that is named
 * explicitly must exist. Rejects with a {@link TlsFilesError}.
 */
export async function readTlsFiles(files: TlsFiles): Promise<TlsMaterial> {
  const material: { cert?: string; key?: string; ca?: string } = {};
  if (files.kind === "folder") await requireFolder(files.folder);
  for (const [name, path] of Object.entries(tlsPaths(files)) as ["cert" | "key" | "ca", string][]) {
    const read = await readSmallFile(path, MAX_FILE_SIZE);
    const text = textInUse(path, read.ok ? read.text : undefined);
    if (text !== undefined) material[name] = text;
    else if (!read.ok && (!read.missing || files.kind === "files")) {
      throw new TlsFilesError(
        `${path} ${read.reason}`,
        read.remedy ?? "it must be a readable PEM file",
      );
    }
  }
  return material;
}

async function requireFolder(folder: string): Promise<void> {
  let why = "is not a folder";
  try {
    if ((await Deno.stat(folder)).isDirectory) return;
  } catch (error) {
    if (error instanceof Deno.errors.PermissionDenied) {
      const { reason, remedy = "check its permissions" } = await denial(folder);
      throw new TlsFilesError(`${folder} ${reason}`, remedy);
    }
    why = error instanceof Deno.errors.NotFound ? "does not exist" : "cannot be read";
  }
  throw new TlsFilesError(
    `${folder} ${why}`,
    `use a folder with tls.crt, tls.key and ca.crt; ${ISSUE_HINT}`,
  );
}

/** A summary of the certificate that this process presents. */
export interface LocalCertificate {
  readonly subject: string;
  /** Milliseconds since the epoch. */
  readonly notBefore: number;
  readonly notAfter: number;
}

/**
 * Validates the certificate and key, and checks that they match. Returns a summary of the
 * certificate, or undefined if both are absent. Rejects with a {@link TlsFilesError}.
 */
export async function checkPair(
  { cert, key }: TlsMaterial,
  files: TlsFiles,
): Promise<LocalCertificate | undefined> {
  if (cert === undefined && key === undefined) return undefined;
  const paths = tlsPaths(files);
  if (cert === undefined) throw incompletePairError(`the key ${paths.key}`, "certificate");
  if (key === undefined) throw incompletePairError(`the certificate ${paths.cert}`, "key");
  const certificate = certificatesOf(cert, paths.cert!)[0]!;
  const privateKey = privateKeyOf(key, paths.key!);
  if (!certificate.checkPrivateKey(privateKey)) {
    throw new TlsFilesError(
      `the key ${paths.key} does not match the certificate ${paths.cert}`,
      "replace both together; in the certificate file, put the leaf first and then its issuers",
    );
  }
  checkStrength(privateKey, { cert, key }, paths.key!);
  return {
    subject: await nameOf(certificate),
    notBefore: Date.parse(certificate.validFrom),
    notAfter: Date.parse(certificate.validTo),
  };
}

/** Minimum RSA key size for TLS, in bits. */
const MIN_RSA_BITS = 2048;

/**
 * Checks that the runtime accepts the pair. Otherwise the error would appear only at the first
 * handshake.
 */
function checkStrength(
  { asymmetricKeyType, asymmetricKeyDetails }: KeyObject,
  pair: Required<Pick<TlsMaterial, "cert" | "key">>,
  path: string,
): void {
  const bits = asymmetricKeyDetails?.modulusLength ?? MIN_RSA_BITS;
  if (asymmetricKeyType === "rsa" && bits < MIN_RSA_BITS) {
    const hint = `use RSA of ${MIN_RSA_BITS} bits or more, or EC P-256`;
    throw new TlsFilesError(`the key ${path} is too weak: ${bits}-bit RSA`, hint);
  }
  try {
    tls.createSecureContext(pair);
  } catch (error) {
    const why = errorMessage(error);
    const hint = "use RSA of 2048 bits or more, or EC P-256 or P-384";
    throw new TlsFilesError(`cannot use the key ${path} and its certificate: ${why}`, hint);
  }
}

/** Rejects with a {@link TlsFilesError} unless the certificate is valid for servers. */
export async function checkServerUse({ cert }: TlsMaterial, files: TlsFiles): Promise<void> {
  const { isValidForRole } = await loadX509();
  const path = tlsPaths(files).cert!;
  if (cert === undefined || isValidForRole(certificatesOf(cert, path)[0]!.raw, "server")) return;
  throw new TlsFilesError(
    `the certificate ${path} is not valid for servers: its extended key usage lacks serverAuth`,
    "reissue it with serverAuth, which clients require",
  );
}

/** Rejects with a {@link TlsFilesError} unless `ca` contains a CA or a self-signed certificate. */
export async function checkCas({ ca }: TlsMaterial, files: TlsFiles): Promise<void> {
  if (ca === undefined) return;
  const path = tlsPaths(files).ca!;
  const certificates = certificatesOf(ca, path);
  if (certificates.some((one) => one.ca || one.subject === one.issuer)) return;
  throw new TlsFilesError(
    `${path} contains no CA: ${await nameOf(certificates[0]!)} cannot issue certificates`,
    "use the certificate of the issuing CA, not a leaf certificate",
  );
}

/** Returns why no CA is valid at `now`, as a phrase to follow the file name, or undefined. */
export function caDatesFault({ ca = "" }: TlsMaterial, now: number): string | undefined {
  let fault: string | undefined;
  for (const { validFrom, validTo } of pemCertificates(ca)) {
    const [from, to] = [Date.parse(validFrom), Date.parse(validTo)];
    if (from <= now && now <= to) return undefined;
    fault = to < now
      ? `contains no valid CA; one expired on ${formatCertDate(to)}`
      : `contains no valid CA; one becomes valid on ${formatCertDate(from)}`;
  }
  return fault;
}

/**
 * Returns the issuer of the chain's last certificate if it is in neither the chain nor `ca`,
 * because clients may lack it too. Returns undefined otherwise, or if there is no `ca`.
 */
export function missingIssuer({ cert = "", ca }: TlsMaterial): string | undefined {
  if (ca === undefined) return undefined;
  const last = pemCertificates(cert).at(-1);
  const known = last === undefined || last.checkIssued(last) ||
    pemCertificates(ca).some((one) =>
      last.checkIssued(one) || last.fingerprint256 === one.fingerprint256
    );
  return known ? undefined : last.issuer.replaceAll("\n", ", ");
}

function incompletePairError(present: string, missing: string): TlsFilesError {
  return new TlsFilesError(`found ${present}, but no ${missing}`, `add the ${missing}`);
}

/** Parses the certificates in a PEM string, skipping other content. Throws if one is malformed. */
function pemCertificates(pem: string): readonly X509Certificate[] {
  return pemBlocks(pem, /^CERTIFICATE$/).map(({ text }) => new X509Certificate(text));
}

/** Returns at least one certificate, or throws a {@link TlsFilesError} that names `path`. */
export function certificatesOf(pem: string, path: string): readonly X509Certificate[] {
  const hint = "it must contain PEM certificates, with BEGIN and END at the start of their lines";
  let certificates: readonly X509Certificate[];
  try {
    certificates = pemCertificates(pem);
  } catch {
    throw new TlsFilesError(`${path} contains a malformed certificate`, hint);
  }
  if (certificates.length === 0) throw new TlsFilesError(`${path} contains no certificate`, hint);
  return certificates;
}

/** Returns the unencrypted key, or throws a {@link TlsFilesError} that names `path`. */
export function privateKeyOf(pem: string, path: string): KeyObject {
  if (/ENCRYPTED/.test(pem)) {
    throw new TlsFilesError(`the key ${path} is encrypted`, "use a key without a passphrase");
  }
  try {
    // EC parameters or the certificate may precede the key.
    return createPrivateKey(pemBlocks(pem, /PRIVATE KEY$/)[0]?.text ?? pem);
  } catch {
    throw new TlsFilesError(
      `${path} contains no valid private key`,
      "use a PEM key: PKCS#8 (BEGIN PRIVATE KEY), BEGIN RSA PRIVATE KEY or BEGIN EC PRIVATE KEY",
    );
  }
}

/** Returns the certificate's first URI or DNS name, or else its subject. */
async function nameOf(certificate: X509Certificate): Promise<string> {
  const { certificateNames } = await loadX509();
  const { uris, dnsNames } = certificateNames(certificate.raw);
  return uris[0] ?? dnsNames[0] ?? certificate.subject ?? "";
}
