/** Works out an installation, and refuses a bad one before a running service is disturbed. */
import { resolve } from "node:path";
import { plainCommand } from "../../../base/util/shell.ts";
import type { HostPort } from "../../../core/config/settings/address.ts";
import {
  SERVICE_ENVIRONMENT,
  SERVICE_FOLDER,
  SERVICE_STORE,
} from "../../daemon/config/installed_service.ts";
import { folderOf, isFolder } from "../../daemon/config/store_path.ts";
import { disk } from "../../../core/store/file_system.ts";
import { SetupError } from "../certs/setup_error.ts";
import { exists, isInside } from "../certs/write_files.ts";
import { describeFindings, type ReadConfig, readConfig } from "../read_config.ts";
import { chooseStore, newestSnapshot, type StoreFlags } from "../run/store_choice.ts";
import { dialledBy } from "../sites/dialled.ts";
import { type Account, canRead, createAccount } from "./account.ts";
import { type InstallChanges, planChanges } from "./changes.ts";
import { loadServiceEnvironment, type Variables } from "./environment.ts";
import { type History, readHistory } from "./files.ts";
import { refuseOtherContext } from "./kubeconfig_parts.ts";
import { type Copy, type InstallLayout, planLayout } from "./layout.ts";
import * as needs from "./needs.ts";
import { type Dialling, refuseDroppingReceiver, withKeysOfAddresses } from "./receivers.ts";
import { runTool } from "./system.ts";
import { unitFlag } from "./unit.ts";
import { variableRemedy } from "../../../base/model/wire_phrases.ts";
import { processEnvironment } from "../../../core/config/settings/expand.ts";

export interface InstallPlan {
  /** The configuration that the installed one was copied from, now or earlier. */
  readonly source: string;
  readonly history: History | undefined;
  readonly account: Account;
  readonly layout: InstallLayout;
  readonly changes: InstallChanges;
  /** The variables that name CA files, with the paths that the service needs. */
  readonly caVariables: Variables;
  /** The store that the configuration has used so far. It need not exist. */
  readonly store: string;
  /** The addresses that the service will listen on, as far as they are known before the copying. */
  readonly listeners: readonly HostPort[];
  readonly warnings: readonly string[];
}

/** `config` is absolute. Creates only the service's user, on whose rights the plan depends. */
export async function planInstallation(flags: StoreFlags): Promise<InstallPlan> {
  const { config } = flags;
  await restoreHome();
  const warnings = loadServiceEnvironment()
    .map((name) => `${name} keeps its value from ${SERVICE_ENVIRONMENT}; change it there`);
  const read = readValidConfig(config);
  const history = readHistory();
  const isInPlace = isInside(config, SERVICE_FOLDER);
  const offered = dialling(config);
  const installed = history && dialling(history.config);
  if (!isInPlace && config !== history?.source) {
    refuseOtherInstance(read);
    if (installed !== undefined) {
      refuseDroppingReceiver(offered, installed);
      refuseLosingServices(config, installed.config);
    }
  }
  const store = await findStore(flags, warnings);

  for (const name of unsetVariables(config, read)) {
    warnings.push(`${name} is not set; ${passHint([name])}`);
  }
  const caFiles = needs.CA_VARIABLES.filter((name) => Deno.env.get(name))
    .map((name) => needs.credential(name, [Deno.env.get(name)!], [], Deno.cwd()));

  const account = await createAccount();
  const renewed = await needs.renewedFiles(read);
  const layout = planLayout(config, [...needs.referencesOf(config, read), ...caFiles], {
    target: SERVICE_FOLDER,
    canStay: (path) => canRead(account, path) && !renewed.includes(path),
  });
  const caVariables = new Map(caFiles.map((file) => [file.written, layout.values.get(file)!]));
  const originals = history?.originals ?? {};
  let changes = planChanges(layout, originals);
  if (installed !== undefined && !isInPlace) {
    changes = withKeysOfAddresses(changes, layout, originals, { offered, installed });
  }
  refuseOtherContext(needs.kubeconfigUses(read), changes.write);
  if (!isInPlace) await refuseOtherName(layout, changes);
  for (const { from, to } of changes.write) {
    if (isInside(from, folderOf(config)) || renewed.includes(from)) continue;
    warnings.push(`the service reads ${to}, a copy that does not follow changes of ${from}`);
  }
  const source = isInPlace ? history?.source ?? config : config;
  const listeners = expectedListeners(read, layout, changes);
  return { source, history, account, layout, changes, caVariables, store, listeners, warnings };
}

/** Throws if the installed configuration stays as it is, and is invalid. */
function expectedListeners(
  read: ReadConfig,
  { config }: InstallLayout,
  changes: InstallChanges,
): HostPort[] {
  const isConfig = ({ kind }: Copy): boolean => kind !== "credential";
  if (!changes.keep.some(isConfig)) return needs.listenersOf(read.result.settings!);
  const isMixed = changes.write.some(isConfig) || changes.remove.length > 0;
  return isMixed ? [] : needs.listenersOf(readValidConfig(config).result.settings!);
}

/** Throws a {@link SetupError} with the first errors of the configuration, if it has any. */
export function readValidConfig(config: string): ReadConfig {
  const absent: string[] = [];
  const read = readConfig(config, (name) => {
    const value = processEnvironment(name);
    if (value === undefined) absent.push(name);
    return value;
  });
  const errors = read.findings.filter(({ severity }) => severity === "error");
  if (errors.length === 0) return read;
  const unset = errors.flatMap(({ hint }) =>
    absent.find((name) => hint === variableRemedy(name)) ?? []
  );
  throw new SetupError(`cannot install ${config}`, [
    ...describeFindings(errors.slice(0, 5)).trimEnd().split("\n"),
    unset.length > 0 ? passHint(unset) : `check it with: ${plainCommand("validate", config)}`,
  ]);
}

function dialling(config: string): Dialling {
  return { config, sinks: dialledBy(config) };
}

/** sudo sets HOME to root's, but `${HOME}` in a configuration means that of its author. */
async function restoreHome(): Promise<void> {
  const user = Deno.env.get("SUDO_USER");
  if (user) Deno.env.set("HOME", (await runTool("getent", "passwd", user)).split(":")[5]!);
}

/** Returns the optional variables that sudo may have dropped. */
function unsetVariables(config: string, read: ReadConfig): string[] {
  const names = needs.variablesOf(config);
  if (needs.usesEnvironmentProxy(read) && !Deno.env.has("https_proxy")) names.add("HTTPS_PROXY");
  return [...names].filter((name) => !Deno.env.has(name));
}

function passHint(names: readonly string[]): string {
  const list = [...new Set(names)].join(",");
  return `to pass a value, use \`sudo --preserve-env=${list}\` or ${SERVICE_ENVIRONMENT}`;
}

/** The store holds the services and pins of one instance, which another must not publish. */
function refuseOtherInstance({ result }: ReadConfig): void {
  const installed = newestSnapshot(SERVICE_STORE)?.settings.instance;
  const { instance } = result.settings!;
  if (installed === undefined || installed === instance) return;
  throw new SetupError(
    `this machine's service belongs to the instance ${installed}, not to ${instance}`,
    "to replace it, run `sudo pinnace service uninstall`, " +
      `and move ${SERVICE_FOLDER} and ${SERVICE_STORE} away`,
  );
}

/** Joining again in another folder gives the new key a configuration that lists no services. */
export function refuseLosingServices(config: string, installed: string): void {
  const hasServices = (path: string) => exists(path) && readConfig(path).services.length > 0;
  if (hasServices(config) || !hasServices(installed)) return;
  throw new SetupError(`${config} lists no services, and would replace those of ${installed}`, [
    `to keep them, copy them to ${config}, and run this command again`,
    `to drop them, move ${installed} away first`,
  ]);
}

/** A copy under another name would silently take the place of an edited configuration. */
async function refuseOtherName(
  { config, copies }: InstallLayout,
  { remove }: InstallChanges,
): Promise<void> {
  const current = await unitFlag("--config");
  if (current === undefined || !isInside(current, SERVICE_FOLDER) || !exists(current)) return;
  if ([config, ...remove, ...copies.map(({ to }) => to)].includes(resolve(current))) return;
  throw new SetupError(`the service runs ${current}, and would change to ${config}`, [
    `to keep it, run: sudo ${plainCommand("service", "install", "--config", current)}`,
    "to change, run `sudo pinnace service uninstall` first",
  ]);
}

async function findStore({ config, store }: StoreFlags, warnings: string[]): Promise<string> {
  if (store !== undefined && !isFolder(store)) {
    const hint = `--store names a store to copy; the service always uses ${SERVICE_STORE}`;
    throw new SetupError(`the store ${store} does not exist`, hint);
  }
  const ofUnit = await unitFlag("--config") === config ? await unitFlag("--store") : undefined;
  if (store === undefined && ofUnit !== undefined && exists(ofUnit)) return ofUnit;
  const flags = { config, ...(store && { store, adoptStore: true }) };
  return (await chooseStore(flags, disk, (message) => warnings.push(message))).place;
}
