/** Parses the command line and runs the command. */
import { Command, CommanderError } from "commander";
import { nearest } from "../base/nearest.ts";
import { VERSION } from "../base/version.ts";
import { COMMANDS } from "./commands.ts";
import { EXIT, type Exit } from "./exit.ts";
import { addRunOptions, type CommandContext, serve } from "./run/flags.ts";

/** Runs the command in `args` and returns its exit code. Writes to stdout and stderr. */
export async function runCommandLine(
  args: readonly string[],
  context: CommandContext,
): Promise<number> {
  let code: number = EXIT.ok;
  const program = buildProgram(context, (value) => code = value);
  try {
    await program.parseAsync(args, { from: "user" });
    return code;
  } catch (error) {
    if (!(error instanceof CommanderError)) throw error;
    return error.exitCode === 0 ? EXIT.ok : EXIT.usage;
  }
}

function buildProgram(context: CommandContext, exit: Exit): Command {
  const program = new Command("pinnace")
    .description(
      "Pinnace is an edge control plane that serves services defined in YAML over MCP and xDS.",
    )
    .version(`pinnace ${VERSION}`, "-v, --version", "Print the version")
    .helpOption("-h, --help", "Show this help")
    .helpCommand(false)
    .usage("--config <file|dir> [options]\n       pinnace <command> [options]")
    .enablePositionalOptions()
    .exitOverride();
  program.configureOutput({
    outputError: (text, write) => write(`${text.trimEnd()}\n${HELP_HINT}`),
  });
  addRunOptions(program).argument("[command]").action(async (name: string | undefined) =>
    name === undefined ? exit(await serve(program, context)) : unknownCommand(program, name)
  );
  for (const [heading, commands] of Object.entries(COMMANDS)) {
    program.commandsGroup(heading);
    for (const add of commands) add(program, exit, context);
  }
  return program;
}

const HELP_HINT = "Run 'pinnace --help' for usage.\n";

function unknownCommand(program: Command, name: string): never {
  const near = nearest(name, program.commands.map((command) => command.name()));
  const hint = near === undefined ? "" : `\n(Did you mean ${near}?)`;
  return program.error(`error: unknown command '${name}'${hint}`);
}
