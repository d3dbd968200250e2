/** The `--config` flag of the commands that take one configuration. */
import type { EventEmitter } from "node:events";
import type { Command } from "commander";
import { emptyFlagError } from "./flags.ts";
import { isPipe } from "./input/paths.ts";
import { commandPath } from "./strict_command.ts";

export function withConfig(command: Command): Command {
  return command.option("-c, --config <file|dir>", "Configuration file or directory");
}

/**
 * Returns the value of `--config`, or the command's positional `file`. Ends the command with a usage
 * error unless there is exactly one.
 */
export function requiredConfig(command: Command, file?: string): string {
  if (file !== undefined) {
    (command as Command & EventEmitter).emit("option:config", file);
    refusePipedConfig(command);
  }
  const flags = command.opts<{ readonly config?: string }>();
  // Commander would report a missing required option instead of a misspelt one, so check here.
  if (flags.config === undefined) {
    return command.error(
      "error: --config is required, for example --config pinnace.yaml\n" +
        "To create that file, run: pinnace init",
    );
  }
  const empty = emptyFlagError(flags);
  return empty === undefined ? flags.config : command.error(`error: ${empty}`);
}

/** These commands watch their configuration, or look for files beside it. */
export function refusePipedConfig(command: Command): void {
  const { config } = command.opts();
  if (typeof config !== "string" || !isPipe(config)) return;
  command.error(
    `error: '${commandPath(command)}' cannot read its configuration from a pipe; ` +
      "save it to a file and pass that",
  );
}
