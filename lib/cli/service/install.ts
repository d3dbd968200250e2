/** Implements `pinnace service install`. It can be repeated after an interruption at any step. */
import { dirname, resolve } from "node:path";
import { plural } from "../../base/text.ts";
import { findRoot } from "../../config/files/files.ts";
import {
  type InstalledService,
  readServiceRecord,
  SERVICE_ENVIRONMENT,
  SERVICE_FOLDER,
  SERVICE_RECORD,
} from "../../daemon/config/installed_service.ts";
import { locate } from "../admin/locate.ts";
import { linesToText, SetupError } from "../certs/setup_error.ts";
import { print } from "../output/terminal.ts";
import { describeFindings, type ReadConfig } from "../read_config.ts";
import type { StoreFlags } from "../run/store_choice.ts";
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
  readHistory,
  writeHistory,
} from "./files.ts";
import { listenersOf, PROXY_VARIABLES, referencesOf, renewedFiles, variablesOf } from "./needs.ts";
import { type Plan, planInstallation, readValidConfig } from "./plan.ts";
import {
  activateProgram,
  dropPreviousProgram,
  type Program,
  restoreProgram,
  runningProgram,
  stageProgram,
} from "./program.ts";
import { requireFreePorts, startService } from "./start.ts";
import { adoptStore, copyStore } from "./store.ts";
import { changeSystem, runTool, type Say } from "./system.ts";
import { DROP_IN, UNIT, UNIT_FILE, UNIT_HASH, unitProperty, writeUnit } from "./unit.ts";

/** Without `given`, it repeats the last installation. */
export function install(
  given: string | undefined,
  flags: Pick<StoreFlags, "store">,
): Promise<number> {
  return changeSystem(async (say) => {
    const program = runningProgram();
    if (await unitProperty("LoadState") === "masked") {
      throw new SetupError(`${UNIT} is masked`, "run `sudo systemctl unmask pinnace` first");
    }
    const plan = await planInstallation({ ...flags, config: resolve(given ?? installedConfig()) });
    await print(linesToText(plan.warnings.map((text) => `warning: ${text}`)), Deno.stderr);
    await stageProgram(program);

    const wasRunning = !["inactive", "failed"].includes(await unitProperty("ActiveState"));
    const restoreFiles = checkpoint(filesChangedBy(plan));
    if (wasRunning) await runTool("systemctl", "stop", UNIT);
    try {
      await say(...await copyStore(plan.store));
      await installFiles(plan, say);
      await installVariables(plan, say);
      await installUnit(plan, program, say);
    } catch (error) {
      if (wasRunning) await rollBack(plan, restoreFiles, say);
      throw error;
    }
    dropPreviousProgram();

    const { source, layout: { config } } = plan;
    await say(
      "The service is running, and starts at every boot.",
      `From now on, edit ${config}${source === config ? "" : `, not ${source}`}.`,
      "",
      "See its state and its log:",
      "  sudo pinnace status",
      "  sudo journalctl -u pinnace",
    );
  });
}

function installedConfig(): string {
  const record = readServiceRecord();
  const config = record.kind === "installed" ? record.service.config : readHistory()?.config;
  if (config !== undefined) return config;
  const hint = `pass the --config that \`systemctl cat ${UNIT}\` shows last`;
  throw new SetupError(`${SERVICE_RECORD} is damaged`, hint);
}

function filesChangedBy({ changes: { write, remove } }: Plan): string[] {
  const own = [HISTORY, SERVICE_ENVIRONMENT, SERVICE_RECORD, UNIT_FILE, DROP_IN];
  return [...write.map(({ to }) => to), ...remove, ...own];
}

/** Starts the service again even if the files cannot be put back, as on a full disk. */
async function rollBack({ history }: Plan, restoreFiles: Restore, say: Say): Promise<void> {
  await runTool("systemctl", "stop", UNIT);
  try {
    restoreProgram();
    restoreFiles();
    if (history !== undefined) await adoptStore(history.config);
    await runTool("systemctl", "daemon-reload");
  } finally {
    await runTool("systemctl", "start", UNIT);
  }
  await say("Undid the changes, and restarted the service. Check it with: sudo pinnace status");
}

async function installFiles(plan: Plan, say: Say): Promise<void> {
  const { source, layout, changes, account, history } = plan;
  const { write, keep, remove, originals } = changes;
  await say(...backUp([...write.map(({ to }) => to), ...remove]));
  applyChanges(layout, changes, account);
  writeHistory({ source, config: layout.config, originals, unit: history?.unit ?? UNIT_HASH });
  if (write.length > 0) await say(`Copied ${plural(write.length, "file")} to ${SERVICE_FOLDER}.`);
  await say(...keep.map(({ from, to }) => `Did not copy ${from}: ${to} was changed later.`));
  await say(...remove.map((path) => `Removed ${path}, whose original is no longer used.`));
}

async function installVariables({ layout, caVariables }: Plan, say: Say): Promise<void> {
  const needed = [...variablesOf(layout.config), ...PROXY_VARIABLES];
  const values = Object.entries(Deno.env.toObject()).filter(([name]) => needed.includes(name));
  const variables = new Map([...values, ...caVariables]);
  putFile(SERVICE_ENVIRONMENT, withVariables(readServiceEnvironment(), variables), 0o600);
  const names = [...variables.keys()].join(", ");
  if (names !== "") await say(`${SERVICE_ENVIRONMENT} sets ${names}.`);
}

/** Works from the installed configuration, which may have edits that the original lacks. */
async function installUnit(plan: Plan, program: Program, say: Say): Promise<void> {
  const { source, history, changes: { originals }, layout: { config } } = plan;
  const read = readValidConfig(config);
  await print(describeFindings(await fileFindings(read.written, read.folder)), Deno.stderr);
  const writable = await grantAccess(plan, read);
  const settings = read.result.settings!;
  const listeners = listenersOf(settings);
  await requireFreePorts(listeners);
  await adoptStore(config);

  const ports = listeners.map(({ port }) => port);
  const options = { program: activateProgram(program), config, writable, ports };
  await say(...await writeUnit(options, history));
  writeHistory({ source, config, originals, unit: UNIT_HASH });
  const admin = settings.admin && locate({ config }).admin;
  const record: InstalledService = { config, source, admin };
  putFile(SERVICE_RECORD, JSON.stringify(record), 0o644);
  await startService(listeners);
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
