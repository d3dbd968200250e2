/** Chooses the configuration of a command that needs one and was given none. */
import type { Command } from "commander";
import { escapeControls } from "../../../base/util/display.ts";
import { plainCommand } from "../../../base/util/shell.ts";
import { readServiceRecord } from "../../daemon/config/installed_service.ts";
import { CONFIG_FILE } from "../init/defaults.ts";
import { print } from "../output/terminal.ts";
import { adoptServiceEnvironment } from "../service/environment.ts";
import { exists } from "./paths.ts";

export interface DefaultConfig {
  readonly path: string;
  readonly isInstalled: boolean;
}

export interface DefaultRules {
  /** Tells whether a configuration is of the kind that the command needs. Default: any is. */
  readonly suits?: (candidate: DefaultConfig) => boolean;
  /** Set if the command deletes or revokes, and so does not rely on the working directory. */
  readonly isDestructive?: boolean;
}

const LOCAL: DefaultConfig = { path: CONFIG_FILE, isInstalled: false };

/** Returns the installed service's configuration, and then the one in the working directory. */
export function defaultConfigs(): DefaultConfig[] {
  const record = readServiceRecord();
  // The file in the working directory may be an outdated original of the service's.
  if (record.kind === "damaged") return [];
  const installed = record.kind === "installed"
    ? [{ path: record.service.config, isInstalled: true }]
    : [];
  return exists(CONFIG_FILE) ? [...installed, LOCAL] : installed;
}

/** Returns the path of the first default that suits, if any, and names it on standard error. */
export function takeDefaultConfig(
  command: Command,
  { suits = () => true, isDestructive = false }: DefaultRules = {},
): string | undefined {
  const chosen = defaultConfigs().find(suits);
  if (chosen === undefined) return undefined;
  if (isDestructive && !chosen.isInstalled) {
    command.error(
      `error: a command that deletes or revokes does not assume ./${CONFIG_FILE}\n` +
        `To use it, run: ${retryWith(command, CONFIG_FILE)}`,
    );
  }
  announceDefault(chosen);
  return chosen.path;
}

/** Names the default that a command uses on standard error. */
export function announceDefault({ path, isInstalled }: DefaultConfig): void {
  const notes = isInstalled
    ? installedNotes(path, exists(CONFIG_FILE))
    : [`using ./${CONFIG_FILE}`];
  void print(notes.map((note) => `note: ${escapeControls(note)}\n`).join(""), Deno.stderr);
}

/** Also gives this process the service's variables, without which its files may not load. */
function installedNotes(path: string, hasLocal: boolean): string[] {
  const other = hasLocal ? `; for the one in this directory, add --config ${CONFIG_FILE}` : "";
  const problem = adoptServiceEnvironment();
  return [`using ${path}, the installed service's configuration${other}`, problem ?? []].flat();
}

/** Returns the command line as it was typed, with `--config` and without the argument `stray`. */
export function retryWith(command: Command, config: string, stray?: string): string {
  if (command.parent) return retryWith(command.parent, config, stray);
  const { rawArgs } = command as Command & { readonly rawArgs: readonly string[] };
  const strayAt = rawArgs.findLastIndex((arg) => arg === stray);
  const args = rawArgs.filter((_, at) => at !== strayAt);
  const end = args.includes("--") ? args.indexOf("--") : args.length;
  return plainCommand(...args.toSpliced(end, 0, "--config", config));
}

/** Says why there is no default configuration, and how to get one. */
export function missingConfigAdvice(): string {
  const record = readServiceRecord();
  return record.kind === "damaged"
    ? `There is no default, because ${record.problem}`
    : `To create ${CONFIG_FILE}, run: pinnace init`;
}
