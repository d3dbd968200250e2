/** Replaces the service's program and files, starts it, and puts the old ones back if that fails. */
import { dirname } from "node:path";
import { errorMessage } from "../../base/error_message.ts";
import { plural } from "../../base/text.ts";
import { VERSION } from "../../base/version.ts";
import { findRoot } from "../../config/files/files.ts";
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
import { checkpoint, type Restore } from "./checkpoint.ts";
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
import { type Plan, readValidConfig } from "./plan.ts";
import { requireFreePorts } from "./ports.ts";
import {
  activateProgram,
  dropSpareCopies,
  isReplaced,
  type Program,
  restoreProgram,
  UNIT_PROGRAM,
} from "./program.ts";
import { startService } from "./start.ts";
import { adoptStore, copyStore, dropCopiedStore, needsCopy } from "./store.ts";
import { runTool } from "./system.ts";
import {
  DROP_IN,
  UNIT,
  UNIT_FILE,
  UNIT_HASH,
  unitProgram,
  unitProperty,
  writeUnit,
} from "./unit.ts";

/** The name under which the journal has the result. */
export const SWAP_NAME = "pinnace-install";

/** The text for the standard streams. */
export type SwapOutput = Readonly<Record<"out" | "err", string[]>>;

/** The service as it was before the swap. */
interface Before {
  readonly wasInstalled: boolean;
  readonly wasRunning: boolean;
  /** Whether its unit runs the very file of this program, so that the old version is gone. */
  readonly wasOverwritten: boolean;
  readonly lackedStore: boolean;
  readonly restoreFiles: Restore;
}

/** The program must be staged. Throws the cause if the new version does not run. */
export async function swap(plan: Plan, program: Program, output: SwapOutput): Promise<void> {
  const before: Before = {
    wasInstalled: await unitProperty("LoadState") === "loaded",
    wasRunning: !["inactive", "failed"].includes(await unitProperty("ActiveState")),
    wasOverwritten: program.kind === "binary" && await unitProgram() === Deno.execPath(),
    lackedStore: needsCopy(plan.store),
    restoreFiles: checkpoint(filesChangedBy(plan)),
  };
  try {
    if (before.wasRunning) await runTool("systemctl", "stop", UNIT);
    output.out.push(linesToText([
      ...await copyStore(plan.store),
      ...installFiles(plan),
      ...installVariables(plan),
    ]));
    await installUnit(plan, output);
  } catch (error) {
    const canUndo = before.wasInstalled || before.wasRunning;
    const result = canUndo ? await rollBack(plan, before) : "The service does not run.";
    await report(`The installation failed. ${result}`, output, errorMessage(error));
    throw error;
  }
  dropSpareCopies();
  await report(await describeSuccess(program), output);

  const { source, layout: { config } } = plan;
  output.out.push(linesToText([
    `From now on, edit ${config}${source === config ? "" : `, not ${source}`}.`,
    "",
    "See its state and its log:",
    "  sudo pinnace status",
    "  sudo journalctl -u pinnace",
  ]));
}

/** The journal gets the result too, for an operator whose session has ended. */
async function report(result: string, output: SwapOutput, cause?: string): Promise<void> {
  output.out.push(linesToText([result]));
  const line = linesToText([cause === undefined ? result : `${result} Cause: ${cause}`]).trim();
  await runTool("systemd-cat", `--identifier=${SWAP_NAME}`, "echo", line)
    .catch((error) => output.err.push(linesToText([`warning: ${errorMessage(error)}`])));
}

async function describeSuccess(program: Program): Promise<string> {
  const path = await unitProgram();
  if (path === undefined || isReplaced(path, program)) {
    return `The service is running Pinnace ${VERSION}, and starts at every boot.`;
  }
  return `The service is running, but with ${path}, which your own ExecStart names. ` +
    `For Pinnace ${VERSION}, change it to ${UNIT_PROGRAM}.`;
}

function filesChangedBy({ changes: { write, remove } }: Plan): string[] {
  const own = [HISTORY, SERVICE_ENVIRONMENT, SERVICE_RECORD, UNIT_FILE, DROP_IN];
  return [...write.map(({ to }) => to), ...remove, ...own];
}

/**
 * Returns a sentence that says what runs now. A service that ran is started again even if the files
 * cannot be put back.
 */
async function rollBack({ history }: Plan, before: Before): Promise<string> {
  const { wasRunning, wasOverwritten, lackedStore, restoreFiles } = before;
  let obstacle: string | undefined;
  try {
    await runTool("systemctl", "stop", UNIT);
    restoreProgram();
    restoreFiles();
    if (lackedStore) await dropCopiedStore();
    if (history !== undefined) await adoptStore(history.config);
    await runTool("systemctl", "daemon-reload");
  } catch (error) {
    obstacle = errorMessage(error);
  }
  const isRunning = wasRunning && await startService([]).then(() => true, () => false);
  const state = isRunning ? "runs" : "does not run";
  if (obstacle !== undefined) {
    return `The service ${state}, and not all changes could be undone: ${obstacle}.`;
  }
  if (!wasRunning) return "Undid the changes. The service is stopped, as it was before.";
  if (!isRunning) {
    return "Undid the changes, but the service does not run with the old files either.";
  }
  if (!wasOverwritten) return "Undid the changes, and the previous version runs again.";
  return `Undid the changes. The service runs Pinnace ${VERSION} with the old files, because ` +
    `${Deno.execPath()} was replaced before this command.`;
}

/** Returns the lines to print. */
function installFiles({ source, layout, changes, account, history }: Plan): string[] {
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
function installVariables({ layout, caVariables }: Plan): string[] {
  const needed = [...variablesOf(layout.config), ...PROXY_VARIABLES];
  const values = Object.entries(Deno.env.toObject()).filter(([name]) => needed.includes(name));
  const variables = new Map([...values, ...caVariables]);
  putFile(SERVICE_ENVIRONMENT, withVariables(readServiceEnvironment(), variables), 0o600);
  const names = [...variables.keys()].join(", ");
  return names === "" ? [] : [`${SERVICE_ENVIRONMENT} sets ${names}.`];
}

/** Works from the installed configuration, which may have edits that the original lacks. */
async function installUnit(plan: Plan, output: SwapOutput): Promise<void> {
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
async function grantAccess({ account, layout }: Plan, read: ReadConfig): Promise<string[]> {
  const main = findRoot(layout.config).files.map(({ path }) => path);
  const named = referencesOf(layout.config, read).flatMap(({ paths }) => paths);
  grantReading([...main, ...named], account);
  const renewed = await renewedFiles(read);
  grantRenewal(renewed, account);
  return [...new Set(renewed.map(dirname))];
}
