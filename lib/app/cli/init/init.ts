/** Implements `pinnace init`. */
import { join, resolve } from "node:path";
import { plainCommand } from "../../../base/util/shell.ts";
import { ConfigReader } from "../../../core/config/load.ts";
import { istioConverter } from "../../daemon/config/converter.ts";
import { registerKinds } from "../../daemon/config/kinds.ts";
import {
  type Authority,
  caPaths,
  createAuthority,
  deployedFolderOf,
  readAuthority,
  useCaHint,
} from "../certs/authority.ts";
import { CA_DAYS, CA_FOLDER, CERTIFICATE_DAYS } from "../certs/defaults.ts";
import { keyProtectionNotes } from "../certs/key_protection.ts";
import { casNear } from "../certs/locate.ts";
import { certificatesToPem } from "../../../core/net/tls/pem.ts";
import { ArgumentError, linesToText, reportErrors, SetupError } from "../certs/setup_error.ts";
import { prepareIssue, refuseCaKeyIn } from "../certs/tls_folder.ts";
import { exists, type NewFile, writeFiles } from "../certs/write_files.ts";
import { CONFIG_FILE, TLS_FOLDER } from "./defaults.ts";
import { backupOf, refuseToReplace } from "./existing.ts";
import type { InitPlan, SiteFlags } from "./plan.ts";
import { meshConfig } from "./templates.ts";

export { planEdge, planReceiver, planStandalone } from "./plan.ts";

/** Files that are ready to be written, and the lines that report them. */
export interface Prepared {
  readonly files: readonly NewFile[];
  readonly report: readonly string[];
}

/** Writes the files of a plan, all or none, and prints the next steps. */
export function init(
  makePlan: () => InitPlan | Promise<InitPlan>,
  flags: SiteFlags,
  now = Date.now(),
): Promise<number> {
  return reportErrors(async ({ out, err }) => {
    const plan = await makePlan();
    const warnings = [...plan.warning === undefined ? [] : [plan.warning], ...checkConfig(plan)];
    const warn = () => err.write(linesToText(warnings.map((text) => `warning: ${text}`)));
    if (flags.stdout) {
      await out.write(plan.config);
      await warn();
      return await err.write(linesToText(issueNote(plan)));
    }
    const path = join(plan.folder, CONFIG_FILE);
    if (!flags.force) await refuseToReplace(path, plan, flags);
    const tls = await prepareTls(plan, flags, now);
    const config = { path, text: plan.config, replace: flags.force ?? false };
    const backup = await backupOf(path, plan.config);
    await writeFiles([...backup ? [backup] : [], ...tls?.files ?? [], config]);
    warnings.push(...tls?.warnings ?? []);
    await out.write(linesToText([
      ...tls?.report ?? [],
      ...keyProtectionNotes(tls?.files ?? []),
      `Wrote ${path}: ${plan.description}.`,
      ...backup ? [`Kept the previous configuration, with its services, as ${backup.path}.`] : [],
      ...plan.notes ?? [],
      ...plan.next.flatMap(([description, command]) => ["", `${description}:`, `  ${command}`]),
    ]));
    if (plan.xds !== undefined) {
      const ca = tls ? certificatesToPem(tls.ca.trusted) : "# the CA of the receiver, as PEM text";
      await out.write(`\nAdd this to istiod's Helm values:\n\n${meshConfig(plan.xds, ca)}`);
    }
    await warn();
  });
}

/** Loads the configuration as `pinnace run` would. Returns its warnings, and throws its error. */
export function checkConfig({ config }: Pick<InitPlan, "config">): string[] {
  registerKinds();
  const path = resolve("<init>");
  const piped = new Map([[path, { bytes: new TextEncoder().encode(config) }]]);
  const { findings } = new ConfigReader(path, { converter: istioConverter(), piped }).load();
  const error = findings.find(({ severity }) => severity === "error");
  if (error === undefined) return findings.map(({ message }) => message);
  throw new ArgumentError(
    `the configuration would be invalid: ${error.message}`,
    error.hint ?? "check the flags",
  );
}

async function prepareTls(
  { folder, certificate, addReceiver }: InitPlan,
  flags: SiteFlags,
  now: number,
): Promise<
  Prepared & { readonly ca: Authority; readonly warnings: readonly string[] } | undefined
> {
  if (certificate === undefined) return undefined;
  const { names, role } = certificate;
  const tls = join(folder, TLS_FOLDER);
  const replace = flags.force ?? false;
  refuseSecondCa(tls, addReceiver !== undefined, flags);
  for (const copied of [folder, tls]) refuseCaKeyIn(copied, caPaths(flags).key);
  const { ca, files, report } = await prepareCa(flags, now);
  // Sites cannot renew at a receiver whose own certificate has expired.
  const days = role === "server" ? CA_DAYS : CERTIFICATE_DAYS;
  const request = { folder: tls, names, roles: [role], days, replace };
  const issued = await prepareIssue(ca, request, now);
  const isOrphan = files.length > 0 && addReceiver !== undefined;
  return {
    ca,
    warnings: issued.warnings,
    files: [...files, ...issued.files],
    report: [
      ...report,
      ...isOrphan
        ? [
          "No existing receiver trusts this CA. To use one, run this command where its CA is.",
          `To create one that does: ${addReceiver}`,
          "For an istiod on another machine, add --xds-host with the name that istiod dials.",
        ]
        : [],
      `Wrote ${tls}: ${issued.description}.`,
      ...issued.notes ?? [],
    ],
  };
}

/** The CA is created only in the default place, so that a mistyped --ca is an error. */
function needsNewCa(flags: SiteFlags): boolean {
  return !(flags.ca ?? flags.caKey ?? Object.values(caPaths(flags)).some(exists));
}

/** Throws if a new CA would be created where an existing one is most likely meant. */
function refuseSecondCa(tls: string, isEdge: boolean, flags: SiteFlags): void {
  const [near] = needsNewCa(flags) ? casNear(tls) : [];
  // A new CA would cut this instance off from every peer that it has.
  if (needsNewCa(flags) && exists(join(tls, "tls.crt"))) {
    throw new SetupError(`there is no CA in ./${CA_FOLDER} to reissue the certificate in ${tls}`, [
      near === undefined ? "name the CA that issued it with --ca" : useCaHint(near),
      "to start again with a CA that no peer trusts yet, first run: pinnace certs ca",
    ]);
  }
  const isInSite = deployedFolderOf(CA_FOLDER) !== undefined;
  if (near === undefined || !(isEdge || isInSite)) return;
  throw new SetupError(`there is no CA in ./${CA_FOLDER}, but there is one in ${near}`, [
    useCaHint(near),
    ...isInSite ? [] : ["for a setup that is unrelated to it, first run: pinnace certs ca"],
  ]);
}

/** Reads the CA that the flags select, or creates one in memory. */
export async function prepareCa(
  flags: SiteFlags,
  now: number,
): Promise<Prepared & { readonly ca: Authority }> {
  const paths = caPaths(flags);
  if (!needsNewCa(flags)) {
    return { ca: await readAuthority(flags, now), files: [], report: [] };
  }
  const { authority: ca, files } = await createAuthority(paths, { days: CA_DAYS }, now);
  return { ca, files, report: [`Created a CA. Keep ${paths.key} private, and off the edges.`] };
}

function issueNote({ certificate }: InitPlan): string[] {
  if (certificate === undefined) return [];
  const names = certificate.names.map(({ value }) => value);
  return [
    `No files were written. The folder ${TLS_FOLDER} beside the configuration needs a certificate:`,
    `  ${plainCommand("certs", "issue", TLS_FOLDER, ...names, `--${certificate.role}`)}`,
  ];
}
