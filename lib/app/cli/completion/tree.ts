/** Derives what can be completed from the definitions of the commands. */
import type { Command } from "commander";
import { RULE_DOCS } from "../rules/catalog.ts";
import { commandPath, commandTree } from "../strict_command.ts";

/** The candidates for a value: paths, directories, or a list of words, which may be empty. */
export type Values = "files" | "directories" | readonly string[];

export interface FlagCompletion {
  /** With their dashes. */
  readonly names: readonly string[];
  readonly description: string;
  /** Absent if the next word is not the flag's value. */
  readonly values?: Values;
}

export interface CommandCompletion {
  /** The words that select the command, starting with `pinnace`. */
  readonly path: string;
  readonly subcommands: readonly { readonly name: string; readonly description: string }[];
  readonly flags: readonly FlagCompletion[];
  /** The candidates for the positional arguments of a command without subcommands. */
  readonly values: Values;
}

/** Lists every command. The topics of `help` count as its subcommands. */
export function completionsOf(program: Command): readonly CommandCompletion[] {
  const commands = commandTree(program).map(completionOf);
  const topics = commands.filter(({ subcommands }) => subcommands.length > 0).map((one) => ({
    ...one,
    path: one.path.replace(/^\S+/, "$& help"),
    flags: [],
  }));
  return [...commands.filter(({ path }) => path !== topics[0]!.path), ...topics];
}

function completionOf(command: Command): CommandCompletion {
  const help = command.createHelp();
  const options = help.visibleOptions(command);
  const takesFiles = options.some(({ long }) => long === "--filename");
  const positional = command.registeredArguments.map((argument) =>
    argument.argChoices ?? valuesNamed(argument.name())
  );
  return {
    path: commandPath(command),
    subcommands: help.visibleCommands(command).map((one) => ({
      name: one.name(),
      description: summary(one.description()),
    })),
    flags: options.map(({ short, long, description, required, argChoices, flags }) => ({
      names: [short, long].filter((name) => name !== undefined),
      description: summary(description),
      ...(required && { values: argChoices ?? valuesNamed(/<(.*)>/.exec(flags)![1]!) }),
    })),
    values: takesFiles
      ? "files"
      : command.name() === "rules"
      ? [...RULE_DOCS.keys()]
      : positional.find(({ length }) => length > 0) ?? [],
  };
}

/** Interprets a placeholder such as `file|dir`. */
function valuesNamed(placeholder: string): Values {
  if (/\b(file|path|config)s?\b/.test(placeholder)) return "files";
  return /\bdir\b/.test(placeholder) ? "directories" : [];
}

/** Drops the defaults and details, which do not fit in a completion menu. */
function summary(description: string): string {
  return description.replace(/( \(|; ).*/s, "");
}
