/** Protects the files of an earlier `init`. */
import { Buffer } from "node:buffer";
import { join } from "node:path";
import { isLoopback } from "../../../base/util/loopback.ts";
import { plainCommand } from "../../../base/util/shell.ts";
import { caArguments } from "../certs/authority.ts";
import { SetupError } from "../certs/setup_error.ts";
import { summarize } from "../certs/summary.ts";
import { leafIn, tlsFilesIn } from "../certs/tls_folder.ts";
import { cannotWrite, exists, type NewFile } from "../certs/write_files.ts";
import { TLS_FOLDER } from "./defaults.ts";
import type { InitPlan, SiteFlags } from "./plan.ts";

/** Throws if the configuration at `path` or the plan's TLS files exist, and lists the choices. */
export async function refuseToReplace(
  path: string,
  plan: InitPlan,
  flags: SiteFlags,
): Promise<void> {
  const tls = join(plan.folder, TLS_FOLDER);
  const taken = [path, ...plan.certificate ? tlsFilesIn(tls) : []].find(exists);
  if (taken === undefined) return;
  const elsewhere = `for a separate one, choose another ${plan.editHint ? "name or " : ""}--dir`;
  if (taken !== path) {
    throw new SetupError(`${taken} already exists`, [
      `--force replaces the key and certificates in ${tls}; to keep them, name it with --tls`,
      elsewhere,
    ]);
  }
  const replaced = plan.certificate ? `, and the key and certificates in ${tls}` : "";
  throw new SetupError(`${path} already exists`, [
    `--force replaces this file with its services (keeping a backup)${replaced}`,
    ...plan.editHint === undefined ? [] : [plan.editHint],
    ...await reissueHints(tls, plan, flags),
    elsewhere,
  ]);
}

/**
 * Returns a copy of the file at `path` under an unused name, unless the file is missing or has the
 * content `text`. The loader skips the copy because of its extension.
 */
export async function backupOf(path: string, text: string): Promise<NewFile | undefined> {
  if (!(await Deno.stat(path).catch(() => undefined))?.isFile) return undefined;
  let backup = `${path}.bak`;
  for (let number = 2; exists(backup); number++) backup = `${path}.${number}.bak`;
  const old = await Deno.readFile(path).catch((error) => {
    throw cannotWrite(backup, error);
  });
  // A configuration may hold credentials.
  return Buffer.from(text).equals(old) ? undefined : { path: backup, text: old, secret: true };
}

/** The suggested command keeps the names of the present certificate, and adds a server's new ones. */
async function reissueHints(
  tls: string,
  { certificate }: InitPlan,
  flags: SiteFlags,
): Promise<string[]> {
  if (certificate === undefined) return [];
  const wanted = certificate.names.map(({ value }) => value);
  const old = await leafIn(tls);
  const added = certificate.role === "server" ? wanted.filter((name) => !isLoopback(name)) : [];
  const names = old === undefined ? wanted : new Set([...summarize(old).names, ...added]);
  const options = [`--${certificate.role}`, "--force", ...caArguments(flags)];
  const command = plainCommand("certs", "issue", tls, ...names, ...options);
  return [`to only reissue the certificate: ${command}`];
}
