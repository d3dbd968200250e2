/** The list of commands. Each implementation is imported only when it runs. */
import type { Command } from "commander";
import { addCertsCommands } from "./certs/flags.ts";
import { addCheckCommand } from "./check/flags.ts";
import { addClusterCommands } from "./cluster/commands.ts";
import { addCompletionCommand } from "./completion/flags.ts";
import { addDiffCommand } from "./diff/flags.ts";
import type { Exit } from "./exit.ts";
import { addExplainCommand } from "./explain/flags.ts";
import { addHealthcheckCommand } from "./healthcheck/flags.ts";
import { addHelpCommand } from "./help/flags.ts";
import { addInitCommands } from "./init/flags.ts";
import { addPingCommand } from "./ping/flags.ts";
import { addProbeCommand } from "./probe/command.ts";
import { addRenderCommand } from "./render/flags.ts";
import { addRulesCommand } from "./rules/flags.ts";
import { addRunCommand, type CommandContext } from "./run/flags.ts";
import { addServiceCommands } from "./service/flags.ts";
import { addSnapshotCommands } from "./snapshots/flags.ts";
import { addSourceCommands } from "./sources/flags.ts";
import { addStatusCommand } from "./status/flags.ts";
import { addValidateCommand } from "./validate/flags.ts";
import { addVersionCommand } from "./version/flags.ts";
import { addSiteCommands } from "./sites/flags.ts";
import { addFleetCommand } from "./fleet/flags.ts";

/** Adds one command, with its subcommands, to the program. */
type AddCommand = (program: Command, exit: Exit, context: CommandContext) => void;

/** The commands under their headings, in the order of the main help page. */
// deno-fmt-ignore
export const COMMANDS: Readonly<Record<string, readonly AddCommand[]>> = {
  "Set up and run:": [
    addInitCommands,
    addCertsCommands,
    addRunCommand,
    addServiceCommands,
  ],
  "Add and remove sites:": [
    addSiteCommands,
  ],
  "Work with configuration files:": [
    addValidateCommand,
    addRenderCommand,
    addExplainCommand,
    addDiffCommand,
    addRulesCommand,
  ],
  "Manage a running instance:": [
    addStatusCommand,
    addFleetCommand,
    addPingCommand,
    addSnapshotCommands,
    addSourceCommands,
    addHealthcheckCommand,
  ],
  "Inspect other systems:": [
    addCheckCommand,
    addProbeCommand,
    addClusterCommands,
  ],
  "Other commands:": [
    addCompletionCommand,
    addVersionCommand,
    addHelpCommand,
  ],
};
