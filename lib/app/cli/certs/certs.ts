/** Implements `pinnace certs ca`, `issue` and `renew`. */
import type { X509Certificate } from "node:crypto";
import { dirname, join } from "node:path";
import { plainCommand } from "../../../base/util/shell.ts";
import { BACKDATE } from "../../../base/model/certificate_expiry.ts";
import { ISSUE_HINT } from "../../../core/net/tls/tls_files.ts";
import { CONFIG_FILE } from "../init/defaults.ts";
import {
  type Authority,
  caArguments,
  type CaFlags,
  caPathsIn,
  createAuthority,
  readAuthority,
  useCaHint,
} from "./authority.ts";
import { CA_DAYS, CA_FOLDER, CERTIFICATE_DAYS, DAY } from "./defaults.ts";
import { casNear, tlsFolderAt } from "./locate.ts";
import { parseNames } from "./names.ts";
import { keyProtectionNotes } from "./key_protection.ts";
import { readCertificates } from "./pem_files.ts";
import { ArgumentError, linesToText, reportErrors } from "./setup_error.ts";
import { summarize } from "./summary.ts";
import {
  isSignedBy,
  issuerHint,
  leafIn,
  prepareIssue,
  prepareRenewal,
  refuseCaKeyIn,
  tlsFilesIn,
} from "./tls_folder.ts";
import { exists, isInside, realPath, refuseExisting, writeFiles } from "./write_files.ts";

export interface CreateCaFlags {
  readonly name?: string;
  readonly days?: number;
}

export interface RenewFlags extends CaFlags {
  readonly days?: number;
}

export interface IssueFlags extends RenewFlags {
  readonly server?: boolean;
  readonly client?: boolean;
  readonly force?: boolean;
}

const ROTATION_HINT = "this CA cannot renew it, and peers reject any other until they trust it; " +
  "to change the CA, first add it to the ca.crt of every peer";

/** Creates a CA. There is no way to replace one, because its key cannot be recovered. */
export function createCa(folder: string, flags: CreateCaFlags, now = Date.now()): Promise<number> {
  return reportErrors(async ({ out }) => {
    if (flags.name !== undefined && !/^\P{C}{1,64}$/u.test(flags.name)) {
      throw new ArgumentError("--name is not a valid name", "use 1 to 64 printable characters");
    }
    const paths = caPathsIn(folder);
    refuseExisting([paths.key, paths.cert], "use that CA, or name another folder for a new one");
    const { authority, files } = await createAuthority(paths, { days: CA_DAYS, ...flags }, now);
    await writeFiles(files);
    const { subject, notAfter } = summarize(authority.certificate);
    const issue = (...args: string[]) =>
      plainCommand("certs", "issue", ...args, ...caArguments({ ca: folder }));
    await out.write(linesToText([
      `Created the CA "${subject}" in ${folder}, valid until ${notAfter}.`,
      `Keep ${paths.key} private: it can sign a certificate for any name.`,
      ...keyProtectionNotes(files),
      "",
      "Issue certificates, with your own names:",
      `  ${issue("tls/receiver", "receiver.example.org", "--server")}`,
      `  ${issue("tls/edge", "spiffe://example.org/edge/fra", "--client")}`,
    ]));
  });
}

/** Writes a TLS folder with a new key. */
export function issue(
  path: string,
  texts: readonly string[],
  flags: IssueFlags,
  now = Date.now(),
): Promise<number> {
  return reportErrors(async ({ out, err }) => {
    const roles = (["server", "client"] as const).filter((role) => flags[role]);
    if (roles.length === 0) {
      const hint = "use --server for a receiver or a listener, and --client for an edge";
      throw new ArgumentError("--server or --client is required", hint);
    }
    const names = parseNames(texts);
    if (flags.server && names.every(({ type }) => type === "url")) {
      const hint = `after the folder ${path}, add the name that clients dial`;
      throw new ArgumentError("a server certificate needs a DNS name or an IP address", hint);
    }
    if (!flags.server && names.every(({ type }) => type === "ip")) {
      const hint = "peers do not identify a client by an IP address in its certificate";
      throw new ArgumentError("a client certificate needs a SPIFFE ID or a DNS name", hint);
    }
    const folder = tlsFolderAt(path);
    const missing = await missingCaHint(folder, flags);
    const ca = await readAuthority(flags, now, missing === undefined ? {} : { missing });
    const { days = CERTIFICATE_DAYS, force: replace = false } = flags;
    refuseCaKeyIn(folder, ca.paths.key);
    if (!replace) {
      const renewal = plainCommand("certs", "renew", folder, ...caArguments(flags));
      const hint = `add --force for a new key and names, or keep both with: ${renewal}`;
      refuseExisting(tlsFilesIn(folder), hint);
    }
    const prepared = await prepareIssue(ca, { folder, names, roles, days, replace }, now);
    await writeFiles(prepared.files);
    const parent = dirname(folder);
    const isBesideConfig = exists(join(parent, CONFIG_FILE)) && isInside(ca.paths.key, parent);
    await out.write(linesToText([
      `Wrote ${folder}: ${prepared.description}.`,
      ...prepared.notes ?? [],
      ...keyProtectionNotes(prepared.files),
      ...isBesideConfig
        ? [`If you copy the configuration's folder, leave out ${ca.paths.key}.`]
        : [],
    ]));
    await err.write(linesToText(prepared.warnings.map((text) => `warning: ${text}`)));
  });
}

/** Renews the certificates of all `folders`, or of none. */
export function renew(
  folders: readonly string[],
  flags: RenewFlags,
  now = Date.now(),
): Promise<number> {
  return reportErrors(async ({ out }) => {
    const unique = new Map(folders.map(tlsFolderAt).map((one) => [realPath(one), one]));
    const renewals = [];
    const foundCas = new Set<string>();
    // A CA file may be a pipe, which can be read only once.
    const authorities = new Map<string | undefined, Authority>();
    for (const folder of unique.values()) {
      const [old] = await readCertificates(
        tlsFilesIn(folder)[1],
        `name a TLS folder; ${ISSUE_HINT}`,
      );
      const found = flags.ca ?? flags.caKey ? undefined : await issuerNear(folder, old!);
      if (found !== undefined && found !== CA_FOLDER) foundCas.add(found);
      const hints = { missing: issuerHint(old!), unusable: ROTATION_HINT };
      const ca = authorities.get(found) ??
        await readAuthority(found === undefined ? flags : { ca: found }, now, hints);
      authorities.set(found, ca);
      const days = flags.days ?? Math.max(CERTIFICATE_DAYS, lifetimeInDays(old!));
      renewals.push(await prepareRenewal(ca, folder, old!, days, now));
    }
    await writeFiles(renewals.flatMap(({ files }) => files));
    await out.write(linesToText([
      ...[...foundCas].map((folder) => `Used the CA in ${folder}.`),
      ...renewals.map(({ files, description }) => `Renewed ${files[0]!.path}: ${description}.`),
      "If the folder is used on another machine, copy tls.crt there. No restart is needed.",
    ]));
  });
}

function lifetimeInDays({ validFrom, validTo }: X509Certificate): number {
  return Math.round((Date.parse(validTo) - Date.parse(validFrom) - BACKDATE) / DAY);
}

/** Returns the folder of a nearby CA that signed `leaf`, the certificate in `folder`. */
async function issuerNear(folder: string, leaf: X509Certificate): Promise<string | undefined> {
  for (const ca of casNear(folder)) {
    const certificates = await readCertificates(caPathsIn(ca).cert, "").catch(() => []);
    if (await isSignedBy(leaf, certificates)) return ca;
  }
  return undefined;
}

/** Returns a better remedy for a missing CA than to create one, if there is any. */
async function missingCaHint(folder: string, flags: CaFlags): Promise<string | undefined> {
  const old = await leafIn(folder);
  const near = old === undefined ? casNear(folder)[0] : await issuerNear(folder, old);
  if (near !== undefined && (old !== undefined || flags.ca === undefined)) return useCaHint(near);
  return old && `run this where its CA (${summarize(old).issuer}) is, or name that CA with --ca`;
}
