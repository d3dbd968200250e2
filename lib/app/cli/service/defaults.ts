/** Lets the other commands work with the installed service without further flags. */
import { resolve } from "node:path";
import type { Command } from "commander";
import { escapeControls } from "../../../base/util/display.ts";
import { type InstalledService, SERVICE_STORE } from "../../daemon/config/installed_service.ts";
import { print } from "../output/terminal.ts";
import { commandPath } from "../strict_command.ts";
import { adoptServiceEnvironment, maySeeServiceConfig } from "./environment.ts";

/** The commands that go to the default admin address unless one of {@link TARGETS} is given. */
const ADMIN_COMMANDS = ["status", "fleet", "snapshots", "sources", "healthcheck"];
const TARGETS = ["config", "admin", "store", "kubeconfig", "context", "receiverNamespace"];

/** Completes the flags and the environment of a command that is about to run. */
export async function applyServiceDefaults(
  command: Command,
  service: InstalledService,
): Promise<void> {
  const flags = command.opts();
  if (usesDefaultAdmin(command)) selectService(command, service);

  // A revocation in the store of the original would have no effect.
  const usesSiteRecords = hasOption(command, "--receiver-namespace") && !flags["store"];
  const isOriginal = service.source !== service.config && names(flags["config"], service.source);
  if (usesSiteRecords && isOriginal) {
    const note = `note: using ${service.config}, the service's copy of ${flags["config"]}`;
    await print(`${escapeControls(note)}\n`, Deno.stderr);
    command.setOptionValue("config", service.config);
  }

  const words = [...Object.values(command.opts()), ...command.args].flat();
  if (!words.some((word) => names(word, service.config))) return;
  const problem = adoptServiceEnvironment();
  if (problem !== undefined) await print(`note: ${problem}\n`, Deno.stderr);
}

/** Ends a command whose store or instance the record would have selected. Warns in any other. */
export async function reportDamagedRecord(command: Command, problem: string): Promise<void> {
  const { config, store } = command.opts();
  const usesDefaultStore = hasOption(command, "--store") && config && !store;
  if (usesDefaultStore || usesDefaultAdmin(command)) {
    const flag = usesDefaultStore ? `--store (the service's is ${SERVICE_STORE})` : "--admin";
    command.error(`error: ${problem}\nUntil then, this command needs ${flag}.`);
  }
  await print(`warning: ${problem}\n`, Deno.stderr);
}

function usesDefaultAdmin(command: Command): boolean {
  const [, name] = commandPath(command).split(" ");
  const hasTarget = TARGETS.some((flag) => command.opts()[flag] !== undefined) ||
    Deno.env.get("PINNACE_ADMIN")?.trim();
  return ADMIN_COMMANDS.includes(name!) && !hasTarget;
}

function selectService(command: Command, { config, admin }: InstalledService): void {
  // The configuration is more current than the recorded address.
  if (hasOption(command, "--config") && maySeeServiceConfig()) {
    command.setOptionValueWithSource("config", config, "default");
  } else if (admin !== undefined) {
    command.setOptionValueWithSource("admin", admin, "default");
    command.setOptionValueWithSource("store", SERVICE_STORE, "default");
  }
}

function hasOption(command: Command, flag: string): boolean {
  return command.options.some(({ long }) => long === flag);
}

function names(word: unknown, path: string): boolean {
  return typeof word === "string" && resolve(word) === path;
}
