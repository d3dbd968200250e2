/** Reads the PEM files of certificates and keys. */
import type { KeyObject, X509Certificate } from "node:crypto";
import { readSmallFile } from "../../../base/util/small_file.ts";
import { certificatesOf, MAX_FILE_SIZE, privateKeyOf } from "../../../core/net/tls/tls_files.ts";
import { type Certificate, parseCertificate } from "../../../core/net/tls/x509/certificate.ts";
import { SetupError } from "./setup_error.ts";

/** Returns the certificates of a file, at least one. `hint` is the remedy if it is missing. */
export async function readCertificates(
  path: string,
  hint: string,
): Promise<readonly X509Certificate[]> {
  const certificates = certificatesOf(await readText(path, hint), path);
  for (const { raw } of certificates) {
    const parsed = parseCertificate(raw);
    if (typeof parsed !== "string") continue;
    throw new SetupError(`${path} contains a malformed certificate: ${parsed}`, "replace the file");
  }
  return certificates;
}

/** Returns the private key of a file. `hint` is the remedy if it is missing. */
export async function readKey(path: string, hint: string): Promise<KeyObject> {
  return privateKeyOf(await readText(path, hint), path);
}

/** Returns the fields of a certificate that was read by {@link readCertificates} or just signed. */
export function fieldsOf({ raw }: X509Certificate): Certificate {
  const parsed = parseCertificate(raw);
  if (typeof parsed === "string") throw new Error(`malformed certificate: ${parsed}`);
  return parsed;
}

async function readText(path: string, hint: string): Promise<string> {
  const read = await readSmallFile(path, MAX_FILE_SIZE, { pipes: true });
  if (read.ok) return read.text;
  const remedy = read.missing ? hint : read.remedy ?? "use a readable PEM file";
  throw new SetupError(`${path} ${read.reason}`, remedy);
}
