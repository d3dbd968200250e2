/** Implements `pinnace certs show`. */
import type { X509Certificate } from "node:crypto";
import { join } from "node:path";
import { checkClock } from "../../../base/model/certificate_expiry.ts";
import { plural } from "../../../base/util/text.ts";
import { isFolder } from "../../daemon/config/store_path.ts";
import { TlsFilesError } from "../../../core/net/tls/tls_files.ts";
import { EXIT } from "../exit.ts";
import { safeJson } from "../output/terminal.ts";
import { DAY } from "./defaults.ts";
import { tlsFolderAt } from "./locate.ts";
import { readCertificates, readKey } from "./pem_files.ts";
import { linesToText, reportErrors, SetupError } from "./setup_error.ts";
import { type CertificateSummary, summarize } from "./summary.ts";
import { exists } from "./write_files.ts";

interface Entry extends CertificateSummary {
  readonly file: string;
  /** The reasons why the certificate cannot be used. */
  readonly problems: readonly string[];
}

const PATH_HINT = "name a TLS folder or a PEM file";

/** Prints the certificates in files and folders. Fails if one of them has a problem. */
export function show(paths: readonly string[], format: string, now = Date.now()): Promise<number> {
  return reportErrors(async ({ out }) => {
    const entries: Entry[] = [];
    for (const { file, key } of paths.flatMap(filesAt)) {
      const certificates = await readCertificates(file, PATH_HINT);
      for (const [index, certificate] of certificates.entries()) {
        const summary = summarize(certificate);
        const problems = [
          ...dateProblems(summary, now),
          ...index === 0 && key !== undefined ? await keyProblems(certificate, key) : [],
        ];
        entries.push({ file, ...summary, problems });
      }
    }
    await out.write(
      format === "json"
        ? `${safeJson({ certificates: entries }, 2)}\n`
        : entries.map((entry) => linesToText(linesOf(entry, now))).join("\n"),
    );
    return entries.some(({ problems }) => problems.length > 0) ? EXIT.failure : EXIT.ok;
  });
}

/** Returns the certificate files at `path`, each with the key that must match it. */
function filesAt(path: string): { readonly file: string; readonly key?: string }[] {
  if (!isFolder(path)) return [{ file: path }];
  const folder = tlsFolderAt(path);
  const [cert, key, ca] = ["tls.crt", "tls.key", "ca.crt"].map((name) => join(folder, name));
  const files = [{ file: cert!, ...exists(key!) && { key: key! } }, { file: ca! }]
    .filter(({ file }) => exists(file));
  if (files.length > 0) return files;
  throw new SetupError(`${folder} contains neither tls.crt nor ca.crt`, PATH_HINT);
}

function dateProblems({ notBefore, notAfter }: CertificateSummary, now: number): string[] {
  if (Date.parse(notAfter) < now) return [`it has expired; ${checkClock(now)}`];
  return Date.parse(notBefore) > now ? [`it is not yet valid; ${checkClock(now)}`] : [];
}

async function keyProblems(certificate: X509Certificate, path: string): Promise<string[]> {
  try {
    const matches = certificate.checkPrivateKey(await readKey(path, ""));
    return matches ? [] : [`the key ${path} does not match`];
  } catch (error) {
    if (error instanceof SetupError || error instanceof TlsFilesError) return [error.message];
    throw error;
  }
}

function linesOf(entry: Entry, now: number): string[] {
  const left = Date.parse(entry.notAfter) - now;
  const days = plural(Math.round(Math.abs(left) / DAY), "day");
  const usages = entry.usages.map((usage) => usage === "ca" ? "CA" : usage);
  const rows = [
    ["Subject", entry.subject],
    ["Names", entry.names.join(", ") || (entry.usages.includes("ca") ? "" : "none")],
    ["Usage", usages.join(", ") || "neither server nor client"],
    ["Issuer", entry.issuer],
    ["From", entry.notBefore],
    ["Expires", `${entry.notAfter} (${left < 0 ? `${days} ago` : `in ${days}`})`],
    ["SHA-256", entry.sha256],
    ...entry.problems.map((problem) => ["Problem", problem]),
  ];
  return [
    entry.file,
    ...rows.filter(([, value]) => value).map(([name, value]) => `  ${name!.padEnd(9)}${value}`),
  ];
}
