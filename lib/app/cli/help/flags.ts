/** `pinnace help`. */
import type { Command } from "commander";
import { withExamples } from "../examples.ts";
import { unknownCommand } from "./unknown_command.ts";

export function addHelpCommand(program: Command): void {
  withExamples(
    program.command("help").description("Show the options and examples of a command")
      .argument("[command...]", "Command, and optionally its subcommand"),
    ["Show the help of a command", "help validate"],
    ["Show the help of a subcommand", "help snapshots pin"],
  ).action((words: string[]) =>
    words.reduce(
      (parent, word) =>
        parent.commands.find((one) => one.name() === word) ?? unknownCommand(parent, word),
      program,
    ).help()
  );
}
