/** The examples at the end of a help page. */
import type { Command } from "commander";

/** A description, and the arguments that follow `pinnace` or else a whole shell line. */
export type Example = readonly [description: string, args: string | { readonly line: string }];

/** Adds examples to the command's help page, and returns the command. */
export function withExamples(command: Command, ...examples: readonly Example[]): Command {
  const blocks = examples.map(([description, args]) =>
    `  # ${description}\n  ${typeof args === "string" ? `pinnace ${args}` : args.line}`
  );
  return command.addHelpText("after", `\nExamples:\n${blocks.join("\n\n")}`);
}
