/** Creates a CA, or reads one from its files. */
import { randomBytes, type X509Certificate } from "node:crypto";
import { dirname, format, join, parse } from "node:path";
import { plainCommand, shellWord } from "../../../base/util/shell.ts";
import { isFolder } from "../../daemon/config/store_path.ts";
import { formatCertDate } from "../../../core/net/tls/format_date.ts";
import { isSelfIssued } from "../../../core/net/tls/x509/certificate.ts";
import { CONFIG_FILE, TLS_FOLDER } from "../init/defaults.ts";
import { CA_FOLDER, DAY } from "./defaults.ts";
import { certificatesToPem, keyToPem } from "../../../core/net/tls/pem.ts";
import { fieldsOf, readCertificates, readKey } from "./pem_files.ts";
import { SetupError } from "./setup_error.ts";
import {
  createRoot,
  type KeyPair,
  signingAlgorithm,
  type Validity,
} from "../../../core/net/tls/sign.ts";
import { exists, type NewFile, realPath } from "./write_files.ts";
import { BACKDATE } from "../../../base/model/certificate_expiry.ts";

/** The flags that select a CA. */
export interface CaFlags {
  /** A folder with ca.crt and ca.key, or a certificate file. */
  readonly ca?: string;
  readonly caKey?: string;
}

export interface CaPaths {
  readonly cert: string;
  readonly key: string;
}

/** A CA that can sign. */
export interface Authority extends KeyPair {
  readonly paths: CaPaths;
  /** Every certificate in the CA's file. Together they become the `ca.crt` of a TLS folder. */
  readonly trusted: readonly X509Certificate[];
  /** The CA's own certificate, then its issuers as far as the file has them. */
  readonly chain: readonly X509Certificate[];
  /** The remedy if the CA cannot sign the certificate. */
  readonly unusableHint: string;
}

/** The remedies for a CA that cannot be used. They depend on whether peers already trust it. */
export interface CaHints {
  readonly missing?: string;
  readonly unusable?: string;
}

const NEW_CA_HINT = "use another CA, such as one from `pinnace certs ca new-ca`";

/** Returns the remedy for a command that did not find the CA in `folder` by default. */
export function useCaHint(folder: string): string {
  const place = dirname(folder) === ".." ? "the parent folder" : dirname(folder);
  return `run this in ${place}, or pass --ca ${shellWord(folder)}`;
}

/** Returns the arguments that select the same CA in a suggested command. */
export function caArguments({ ca, caKey }: CaFlags): string[] {
  return [
    ...ca === undefined || ca === CA_FOLDER ? [] : ["--ca", ca],
    ...caKey === undefined ? [] : ["--ca-key", caKey],
  ];
}

/** Returns the dates of a certificate that is issued at `now`. */
export function validityFor(days: number, now: number): Validity {
  return { notBefore: now - BACKDATE, notAfter: now + days * DAY };
}

export function caPathsIn(folder: string): CaPaths {
  return { cert: join(folder, "ca.crt"), key: join(folder, "ca.key") };
}

/** The key of a certificate file is expected beside it, with the extension `.key`. */
export function caPaths({ ca = CA_FOLDER, caKey }: CaFlags): CaPaths {
  const { dir, name, ext } = parse(ca);
  const isFile = exists(ca) ? !isFolder(ca) : /^\.(?:crt|pem|cer)$/.test(ext);
  const paths = isFile ? { cert: ca, key: format({ dir, name, ext: ".key" }) } : caPathsIn(ca);
  return { cert: paths.cert, key: caKey ?? paths.key };
}

/** Creates a CA in memory, and returns it with the files to write. */
export async function createAuthority(
  paths: CaPaths,
  { name, days }: { readonly name?: string; readonly days: number },
  now: number,
): Promise<{ readonly authority: Authority; readonly files: readonly NewFile[] }> {
  const copied = deployedFolderOf(dirname(paths.key));
  if (copied !== undefined) {
    throw new SetupError(
      `a new CA's key in ${dirname(paths.key)} would be copied along with the folder ${copied}`,
      "name the existing CA with --ca, or work outside the folders that go to edges and receivers",
    );
  }
  // Distinct names keep two CAs apart in messages, and in one file during a rotation.
  const commonName = name ?? `Pinnace CA ${randomBytes(4).toString("hex")}`;
  const { certificate, key } = await createRoot(commonName, validityFor(days, now));
  const chain = [certificate];
  return {
    authority: { certificate, key, paths, trusted: chain, chain, unusableHint: NEW_CA_HINT },
    files: [
      { path: paths.key, text: keyToPem(key), secret: true },
      { path: paths.cert, text: certificatesToPem([certificate]) },
    ],
  };
}

/** Reads a CA, and checks that it can sign at `now`. */
export async function readAuthority(
  flags: CaFlags,
  now: number,
  hints: CaHints = {},
): Promise<Authority> {
  const paths = caPaths(flags);
  const folder = parse(paths.cert).dir;
  const create = plainCommand("certs", "ca", ...folder === CA_FOLDER ? [] : [folder || "."]);
  const trusted = await readCertificates(
    paths.cert,
    hints.missing ?? `name the CA with --ca, or create one: ${create}`,
  );
  const key = await readKey(paths.key, "run this where the CA's key is, or name it with --ca-key");
  if (signingAlgorithm(key) === undefined) {
    const hint = hints.unusable ?? "use a CA with an RSA, Ed25519, P-256, P-384 or P-521 key";
    throw new SetupError(`the type of the key ${paths.key} is not supported`, hint);
  }
  // A file may hold an old and a renewed certificate for the same key.
  const certificate = trusted.filter((one) => one.checkPrivateKey(key))
    .toSorted((a, b) => Date.parse(b.validTo) - Date.parse(a.validTo))[0];
  if (certificate === undefined) {
    const message = `the key ${paths.key} does not match the certificate ${paths.cert}`;
    throw new SetupError(message, "name the CA's own key with --ca-key");
  }
  const [chain, unusableHint] = [chainOf(certificate, trusted), hints.unusable ?? NEW_CA_HINT];
  const authority = { certificate, key, paths, trusted, chain, unusableHint };
  if (expiryOf(authority) > now) return authority;
  throw new SetupError(
    `the CA in ${paths.cert} expired on ${formatCertDate(expiryOf(authority))}`,
    hints.unusable ?? `${NEW_CA_HINT}, and reissue the certificates`,
  );
}

/** Returns when the first certificate of the CA's chain expires. */
export function expiryOf({ chain }: Authority): number {
  return Math.min(...chain.map(({ validTo }) => Date.parse(validTo)));
}

/** Returns the certificates that a leaf must present after its own. */
export function intermediatesOf({ chain }: Authority): X509Certificate[] {
  return chain.filter((one) => !isSelfIssued(fieldsOf(one)));
}

/** Returns the TLS folder, or the folder written by `init`, that is `path` or its parent. */
export function deployedFolderOf(path: string): string | undefined {
  return [realPath(path), dirname(realPath(path))].find((folder) => {
    const has = (...names: string[]) => exists(join(folder, ...names));
    return has("tls.key") || (has(CONFIG_FILE) && has(TLS_FOLDER, "tls.key"));
  });
}

function chainOf(first: X509Certificate, others: readonly X509Certificate[]): X509Certificate[] {
  const fields = fieldsOf(first);
  if (isSelfIssued(fields)) return [first];
  const rest = others.filter((one) => one !== first);
  const issuer = rest.find((one) => fieldsOf(one).subjectDer.equals(fields.issuerDer));
  return [first, ...issuer === undefined ? [] : chainOf(issuer, rest)];
}
