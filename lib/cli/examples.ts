/** The examples at the end of a help page. */
import type { Command } from "commander";

/** A description, and the arguments that follow `pinnace`. */
export type Example = readonly [description: string, args: string];

/** Adds examples to the command's help page, and returns the command. */
export function withExamples(command: Command, ...examples: readonly Example[]): Command {
  const blocks = examples.map(([description, args]) => `  # ${description}\n  pinnace ${args}`);
  return command.addHelpText("after", `\nExamples:\n${blocks.join("\n\n")}`);
}
