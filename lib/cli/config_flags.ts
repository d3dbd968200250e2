/** The flags that name a configuration. */
import type { Command } from "commander";
import { emptyFlagError } from "./flags.ts";

/** Adds `--config` to a command. */
export function withConfig(command: Command): Command {
  return command.option("-c, --config <file|dir>", "Configuration file or directory");
}

/** Returns the value of `--config`, or ends the command with a usage error. */
export function requiredConfig(command: Command): string {
  const flags = command.opts<{ readonly config?: string }>();
  // Commander would report a missing required option instead of a misspelt one, so check here.
  if (flags.config === undefined) {
    return command.error("error: --config is required, for example --config services.yaml");
  }
  const empty = emptyFlagError(flags);
  return empty === undefined ? flags.config : command.error(`error: ${empty}`);
}
