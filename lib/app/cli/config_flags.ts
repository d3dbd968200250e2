/** The `--config` flag of the commands that take one configuration. */
import type { EventEmitter } from "node:events";
import type { Command } from "commander";
import { emptyFlagError } from "./flags.ts";
import { CONFIG_FILE } from "./init/defaults.ts";
import { missingConfigAdvice, retryWith, takeDefaultConfig } from "./input/default_config.ts";
import { exists, isPipe, looksLikePath } from "./input/paths.ts";
import { commandPath } from "./strict_command.ts";

export function withConfig(command: Command): Command {
  return command.option("-c, --config <file|dir>", "Configuration file or directory");
}

/** Adds `-f`, so that the command accepts a file in the same ways as `validate`. */
export function withFilenameAlias(command: Command): Command {
  return command.option("-f, --filename <file|dir>", "Alias of --config", (path: string) => {
    (command as Command & EventEmitter).emit("option:config", path);
    return true; // A constant, so that only --config warns about a second value.
  });
}

/**
 * Returns the value of `--config`, the command's positional `file`, or else the default. Ends the
 * command with a usage error unless there is exactly one.
 */
export function requiredConfig(command: Command, file?: string): string {
  if (file !== undefined) {
    const { config = file } = command.opts();
    if (config !== file) {
      command.error("error: pass the configuration as an argument or with --config, not both");
    }
    (command as Command & EventEmitter).emit("option:config", file);
    refusePipedConfig(command);
  }
  const flags = command.opts<{ readonly config?: string }>();
  // Commander would report a missing required option instead of a misspelt one, so check here.
  if (flags.config === undefined) {
    return takeDefaultConfig(command) ?? command.error(
      `error: --config is required, for example --config ${CONFIG_FILE}\n` +
        missingConfigAdvice(),
    );
  }
  const empty = emptyFlagError(flags);
  return empty === undefined ? flags.config : command.error(`error: ${empty}`);
}

/** Refuses a pipe, for a command that watches its configuration or looks for files beside it. */
export function refusePipedConfig(command: Command): void {
  const { config } = command.opts();
  if (typeof config !== "string" || !isPipe(config)) return;
  command.error(
    `error: '${commandPath(command)}' cannot read its configuration from a pipe; ` +
      "save it to a file and pass that",
  );
}

/** Ends the command with a usage error for an argument, and suggests `--config` if it is a file. */
export function refuseArgument(command: Command, stray: string): never {
  const isConfig = command.opts()["config"] === undefined && !isPipe(stray) &&
    (looksLikePath(stray) || exists(stray));
  const advice = isConfig
    ? `\nTo use it as the configuration, run: ${retryWith(command, stray, stray)}`
    : "";
  return command.error(`error: unexpected argument '${stray}'${advice}`);
}
