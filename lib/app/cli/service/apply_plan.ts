/** Gives a stopped service its store, files, program and unit, and starts it. */
import { dirname } from "node:path";
import { plural } from "../../../base/util/text.ts";
import { findRoot } from "../../../core/config/files/files.ts";
import {
  type InstalledService,
  SERVICE_ENVIRONMENT,
  SERVICE_FOLDER,
  SERVICE_RECORD,
} from "../../daemon/config/installed_service.ts";
import { locate } from "../admin/locate.ts";
import { linesToText } from "../certs/setup_error.ts";
import { describeFindings, type ReadConfig } from "../read_config.ts";
import { fileFindings } from "../validate/file_findings.ts";
import { readServiceEnvironment, withVariables } from "./environment.ts";
import {
  applyChanges,
  backUp,
  grantReading,
  grantRenewal,
  HISTORY,
  putFile,
  writeHistory,
} from "./files.ts";
import { listenersOf, PROXY_VARIABLES, referencesOf, renewedFiles, variablesOf } from "./needs.ts";
import { type InstallPlan, readValidConfig } from "./plan.ts";
import { requireFreePorts } from "./ports.ts";
import { activateProgram, UNIT_PROGRAM } from "./program.ts";
import { startService } from "./start.ts";
import { adoptStore, copyStore } from "./store.ts";
import { runTool } from "./system.ts";
import { DROP_IN, UNIT, UNIT_FILE, UNIT_HASH, writeUnit } from "./unit.ts";

/** The text for the standard streams. */
export type Output = Readonly<Record<"out" | "err", string[]>>;

/** The program must be staged. Throws if the service does not start. */
export async function applyPlan(plan: InstallPlan, output: Output): Promise<void> {
  output.out.push(linesToText(await copyStore(plan.store)));
  output.out.push(linesToText(installFiles(plan)));
  output.out.push(linesToText(installVariables(plan)));
  await installUnit(plan, output);
}

export function filesChangedBy({ changes: { write, remove } }: InstallPlan): string[] {
  const own = [HISTORY, SERVICE_ENVIRONMENT, SERVICE_RECORD, UNIT_FILE, DROP_IN];
  return [...write.map(({ to }) => to), ...remove, ...own];
}

/** Returns the lines to print. */
function installFiles({ source, layout, changes, account, history }: InstallPlan): string[] {
  const { write, keep, remove, originals } = changes;
  const lines = backUp([...write.map(({ to }) => to), ...remove]);
  applyChanges(layout, changes, account);
  writeHistory({ source, config: layout.config, originals, unit: history?.unit ?? UNIT_HASH });
  if (write.length > 0) lines.push(`Copied ${plural(write.length, "file")} to ${SERVICE_FOLDER}.`);
  lines.push(...keep.map(({ from, to }) => `Did not copy ${from}: ${to} was changed later.`));
  lines.push(...remove.map((path) => `Removed ${path}, whose original is no longer used.`));
  return lines;
}

/** Returns the lines to print. */
function installVariables({ layout, caVariables }: InstallPlan): string[] {
  const needed = [...variablesOf(layout.config), ...PROXY_VARIABLES];
  const values = Object.entries(Deno.env.toObject()).filter(([name]) => needed.includes(name));
  const variables = new Map([...values, ...caVariables]);
  putFile(SERVICE_ENVIRONMENT, withVariables(readServiceEnvironment(), variables), 0o600);
  const names = [...variables.keys()].join(", ");
  return names === "" ? [] : [`${SERVICE_ENVIRONMENT} sets ${names}.`];
}

/** Works from the installed configuration, which may have edits that the original lacks. */
async function installUnit(plan: InstallPlan, output: Output): Promise<void> {
  const { source, history, changes: { originals }, layout: { config } } = plan;
  const read = readValidConfig(config);
  output.err.push(describeFindings(await fileFindings(read.written, read.folder)));
  const writable = await grantAccess(plan, read);
  const settings = read.result.settings!;
  const listeners = listenersOf(settings);
  await requireFreePorts(listeners);
  await adoptStore(config);

  activateProgram();
  const ports = listeners.map(({ port }) => port);
  const options = { program: UNIT_PROGRAM, config, writable, ports };
  output.out.push(linesToText(await writeUnit(options, history)));
  writeHistory({ source, config, originals, unit: UNIT_HASH });
  const admin = settings.admin && locate({ config }).admin;
  const record: InstalledService = { config, source, admin };
  putFile(SERVICE_RECORD, JSON.stringify(record), 0o644);
  await startService(listeners);
  await runTool("systemctl", "enable", UNIT);
}

/** Returns the folders that the service writes to. */
async function grantAccess({ account, layout }: InstallPlan, read: ReadConfig): Promise<string[]> {
  const main = findRoot(layout.config).files.map(({ path }) => path);
  const named = referencesOf(layout.config, read).flatMap(({ paths }) => paths);
  grantReading([...main, ...named], account);
  const renewed = await renewedFiles(read);
  grantRenewal(renewed, account);
  return [...new Set(renewed.map(dirname))];
}
