/** Prepares the files of a new or renewed TLS folder. Writes nothing. */
import type { X509Certificate } from "node:crypto";
import { dirname, join } from "node:path";
import { errorMessage } from "../../../base/util/error_message.ts";
import { ENROLMENT_CA_NAME } from "../../../core/net/tls/enrolled.ts";
import { formatCertDate } from "../../../core/net/tls/format_date.ts";
import { allowsRole, type TlsRole } from "../../../core/net/tls/x509/certificate.ts";
import { signatureFault } from "../../../core/net/tls/x509/signature.ts";
import { verifyChain } from "../../../core/net/tls/x509/verify_chain.ts";
import { type Authority, expiryOf, intermediatesOf, validityFor } from "./authority.ts";
import { certificatesToPem, keyToPem } from "../../../core/net/tls/pem.ts";
import { fieldsOf, readCertificates, readKey } from "./pem_files.ts";
import { SetupError } from "./setup_error.ts";
import { type AltName, createLeaf, signAgain, type Validity } from "../../../core/net/tls/sign.ts";
import { summarize } from "./summary.ts";
import { exists, isInside, type NewFile } from "./write_files.ts";

export interface IssueRequest {
  readonly folder: string;
  readonly names: readonly AltName[];
  readonly roles: readonly TlsRole[];
  readonly days: number;
  /** Whether existing files may be replaced. */
  readonly replace: boolean;
}

export interface PreparedFolder {
  readonly files: readonly NewFile[];
  /** Describes the certificate in one line. */
  readonly description: string;
  /** Lines that follow the description. */
  readonly notes?: readonly string[];
  /** The ways in which peers of a replaced certificate will fail. */
  readonly warnings: readonly string[];
}

/** Returns the paths of a TLS folder's files. */
export function tlsFilesIn(folder: string): [key: string, cert: string, ca: string] {
  return [join(folder, "tls.key"), join(folder, "tls.crt"), join(folder, "ca.crt")];
}

/** Returns the certificate of a TLS folder, or undefined if it has no usable one. */
export async function leafIn(folder: string): Promise<X509Certificate | undefined> {
  const path = tlsFilesIn(folder)[1];
  const isFile = (await Deno.stat(path).catch(() => undefined))?.isFile;
  return isFile ? (await readCertificates(path, "").catch(() => []))[0] : undefined;
}

/** Whether any of the issuers has signed the certificate. */
export async function isSignedBy(
  leaf: X509Certificate,
  issuers: readonly X509Certificate[],
): Promise<boolean> {
  for (const issuer of issuers) {
    if (await signatureFault(fieldsOf(leaf), fieldsOf(issuer)) === undefined) return true;
  }
  return false;
}

/** Throws if the CA's key is in a folder that is meant to be copied to another machine. */
export function refuseCaKeyIn(folder: string, caKey: string): void {
  const found = isInside(caKey, folder)
    ? caKey
    : [join(folder, "ca.key"), join(folder, "ca", "ca.key")].find(exists);
  if (found === undefined) return;
  throw new SetupError(
    `${exists(found) ? `the CA key ${found}` : `a CA key in ${dirname(found)}`} would be copied ` +
      `along with the folder ${folder}`,
    "choose another folder, or keep the CA elsewhere and name it with --ca",
  );
}

/** Issues a certificate with a new key. */
export async function prepareIssue(
  ca: Authority,
  { folder, names, roles, days, replace }: IssueRequest,
  now: number,
): Promise<PreparedFolder> {
  const [keyPath, certPath, caPath] = tlsFilesIn(folder);
  const old = await leafIn(folder);
  const { certificate, key } = await createLeaf(ca, names, roles, validityUnder(ca, days, now))
    .catch((error) => signingFailed(ca, error));
  return {
    files: [
      { path: keyPath, text: keyToPem(key), secret: true, replace },
      { path: certPath, text: await verifiedChain(ca, certificate, now), replace },
      { path: caPath, text: certificatesToPem(ca.trusted), replace },
    ],
    description: describe(ca, certificate, days, now),
    warnings: old === undefined
      ? []
      : [...await lossesOf(old, certificate, ca), ...await droppedCas(caPath, ca)],
    notes: old !== undefined && allowsRole(fieldsOf(old), "client") && Date.parse(old.validTo) > now
      ? [
        `The old certificate stays valid until ${formatCertDate(Date.parse(old.validTo))}. ` +
        "If its key was stolen, use `pinnace revoke` and `pinnace invite`.",
      ]
      : [],
  };
}

async function droppedCas(path: string, ca: Authority): Promise<string[]> {
  const before = await readCertificates(path, "").catch(() => []);
  const dropped = before.filter(({ raw }) => !ca.trusted.some((one) => one.raw.equals(raw)));
  if (dropped.length === 0) return [];
  return [
    `${path} no longer has ${
      dropped.map((one) => summarize(one).subject).join(", ")
    }; peers with ` +
    "a certificate from a dropped CA fail at their next connection, so append it while it is in use",
  ];
}

async function lossesOf(
  old: X509Certificate,
  replacement: X509Certificate,
  ca: Authority,
): Promise<string[]> {
  const [before, after] = [summarize(old), summarize(replacement)];
  const names = before.names.filter((name) => !after.names.includes(name));
  const usages = before.usages.filter((usage) => !after.usages.includes(usage));
  return [
    names.length > 0 &&
    `the new certificate drops ${names.join(", ")}; peers that dial or allow a dropped name ` +
      "will fail, so issue it again with every name that is still in use",
    usages.length > 0 && `the new certificate drops the ${usages.join(" and ")} usage`,
    !await isSignedBy(old, ca.trusted) &&
    `the replaced certificate was from another CA (${before.issuer}); peers that trust only ` +
      "that CA will reject the new one",
  ].filter((warning) => warning !== false);
}

/**
 * Renews `old`, the certificate of a folder. The key stays, so only one file changes and a running
 * instance never sees a mismatched pair. The key need not be present.
 */
export async function prepareRenewal(
  ca: Authority,
  folder: string,
  old: X509Certificate,
  days: number,
  now: number,
): Promise<PreparedFolder> {
  const [keyPath, certPath] = tlsFilesIn(folder);
  const reissue = "issue a new one with --force; see `pinnace certs issue --help`";
  if (fieldsOf(old).basicConstraints?.cA) {
    throw new SetupError(`${certPath} is a CA certificate`, reissue);
  }
  // Otherwise the CA would sign whatever names a returned folder claims.
  if (!await isSignedBy(old, [ca.certificate])) {
    throw new SetupError(
      `${certPath} was not signed by the CA in ${ca.paths.cert}`,
      issuerHint(old),
    );
  }
  if (exists(keyPath) && !old.checkPrivateKey(await readKey(keyPath, reissue))) {
    throw new SetupError(`the key ${keyPath} does not match the certificate ${certPath}`, reissue);
  }
  if (/PRIVATE KEY-----/.test(await Deno.readTextFile(certPath))) {
    const hint = `move the key to ${keyPath}`;
    throw new SetupError(`${certPath} also contains a private key, which would be lost`, hint);
  }
  const certificate = await signAgain(ca, old, validityUnder(ca, days, now))
    .catch((error) => signingFailed(ca, error));
  return {
    files: [{ path: certPath, text: await verifiedChain(ca, certificate, now), replace: true }],
    description: describe(ca, certificate, days, now),
    warnings: [],
  };
}

/** Returns the remedy if the CA of a certificate is not at hand. Peers would trust no other. */
export function issuerHint(leaf: X509Certificate): string {
  if (leaf.issuer.includes(ENROLMENT_CA_NAME)) {
    return "this site was invited, so its running edge renews the certificate; " +
      "`pinnace check` shows what prevents that";
  }
  return `name its issuer (${summarize(leaf).issuer}) with --ca; if that CA is on another ` +
    "machine, copy tls.crt there, run `pinnace certs renew tls.crt`, and copy it back";
}

function validityUnder(ca: Authority, days: number, now: number): Validity {
  const { notBefore, notAfter } = validityFor(days, now);
  return { notBefore, notAfter: Math.min(notAfter, expiryOf(ca)) };
}

function signingFailed({ paths, unusableHint }: Authority, error: unknown): never {
  throw new SetupError(
    `cannot sign with the key ${paths.key}: ${errorMessage(error)}`,
    unusableHint,
  );
}

/**
 * Returns the content of `tls.crt` after verifying it as a peer would. This catches every CA that
 * may not issue the certificate, for example because of its name constraints.
 */
async function verifiedChain(ca: Authority, leaf: X509Certificate, now: number): Promise<string> {
  const chain = [leaf, ...intermediatesOf(ca)];
  const roles = (["server", "client"] as const).filter((role) => allowsRole(fieldsOf(leaf), role));
  for (const role of roles) {
    const policy = { ca: certificatesToPem(ca.trusted), role, now };
    const fault = await verifyChain(chain.map(({ raw }) => raw), policy);
    if (fault === undefined) continue;
    const problem = fault.kind === "invalid" ? fault.detail : "does not chain to that CA";
    throw new SetupError(
      `peers would reject a certificate from ${ca.paths.cert}: it ${problem}`,
      ca.unusableHint,
    );
  }
  return certificatesToPem(chain);
}

function describe(ca: Authority, leaf: X509Certificate, days: number, now: number): string {
  const { usages, names, subject } = summarize(leaf);
  const { notAfter } = validityUnder(ca, days, now);
  const capped = notAfter < validityFor(days, now).notAfter ? ", when the CA expires" : "";
  return `${usages.join(" and ")} certificate for ${names.join(", ") || subject}, ` +
    `valid until ${formatCertDate(notAfter)}${capped}`;
}
