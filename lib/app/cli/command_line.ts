/** Parses the command line and runs the command. */
import { type Command, CommanderError } from "commander";
import { VERSION } from "../../base/util/version.ts";
import { readServiceRecord } from "../daemon/config/installed_service.ts";
import { COMMANDS } from "./commands.ts";
import { withExamples } from "./examples.ts";
import { EXIT, type Exit } from "./exit.ts";
import { unknownCommand } from "./help/unknown_command.ts";
import { refusePipedConfig } from "./config_flags.ts";
import { escapeControls } from "../../base/util/display.ts";
import { print } from "./output/terminal.ts";
import { addRunOptions, type CommandContext, serve } from "./run/flags.ts";
import { commandPath, commandTree, inheritFlags, StrictCommand } from "./strict_command.ts";

/** Runs the command in `args` and returns its exit code. Writes to stdout and stderr. */
export async function runCommandLine(
  args: readonly string[],
  context: CommandContext,
): Promise<number> {
  let code: number = EXIT.ok;
  const program = buildProgram(context, (value) => code = value);
  // Help and usage errors end the command, so they can wait for `print`, which handles `| head`.
  let [out, err] = ["", ""];
  for (const command of commandTree(program)) {
    command.showHelpAfterError(`Run '${commandPath(command)} --help' for usage.`).configureOutput({
      writeOut: (text) => out += text,
      writeErr: (text) => err += text,
      outputError: (text, write) => write(text.split("\n").map(escapeControls).join("\n")),
    });
  }
  try {
    if (args.length === 0) program.help({ error: true });
    await program.parseAsync(args, { from: "user" });
    return code;
  } catch (error) {
    if (!(error instanceof CommanderError)) throw error;
    await print(out, Deno.stdout);
    await print(err, Deno.stderr);
    return error.exitCode === 0 ? EXIT.ok : EXIT.usage;
  }
}

/** Defines all commands. `exit` receives the exit code of the one that runs. */
export function buildProgram(context: CommandContext, exit: Exit): Command {
  const program: Command = new StrictCommand("pinnace")
    .description(
      "Pinnace lets the pods of an Istio mesh call services that run outside it. Each site lists " +
        "its services in a file, and sends them to a receiver in the cluster.",
    )
    .version(`pinnace ${VERSION}`, "-v, --version", "Print the version")
    .helpOption("-h, --help", "Show this help")
    .helpCommand(false)
    .usage("--config <file|dir> [options]\n       pinnace <command> [options]")
    .enablePositionalOptions()
    .exitOverride()
    .hook("preAction", async (_, command) => {
      refusePipedConfig(command);
      await useInstalledService(command);
      for (const warning of (command as StrictCommand).overridden.values()) {
        await print(`${escapeControls(warning)}\n`, Deno.stderr);
      }
    });
  addRunOptions(program).argument("[command...]").action(async ([name]: string[]) =>
    name === undefined ? exit(await serve(program, context)) : unknownCommand(program, name)
  );
  for (const [heading, commands] of Object.entries(COMMANDS)) {
    program.commandsGroup(heading);
    for (const add of commands) add(program, exit, context);
  }
  // Before the command parses its own flags, so that values apply in the order typed.
  for (const parent of commandTree(program)) {
    parent.hook("preSubcommand", (_, command) => {
      if (command.commands.length === 0) inheritFlags(program, command);
    });
  }
  program.configureHelp({ subcommandTerm: (command) => command.name() });
  return withExamples(
    program,
    ["Get started on one machine: write pinnace.yaml", "init"],
    ["Serve it", "--config pinnace.yaml"],
    [
      "Prepare a receiver in kubectl's current cluster",
      "init cluster --host receiver.example.org --namespace shop --image REGISTRY/pinnace",
    ],
    ["Invite a site", "invite fra --namespace shop"],
    ["On the site's machine, join with the printed token", "join TOKEN --dir fra"],
    ["There, start the edge as a service, as root", "service install --config fra/pinnace.yaml"],
    ["See which sites have a problem", "fleet"],
    ["Follow a request to a service", "ping orders"],
    ["Show the options and examples of a command", "help validate"],
  );
}

async function useInstalledService(command: Command): Promise<void> {
  const [, name = "run"] = commandPath(command).split(" ");
  // A server reads no input until it has given up the right to run programs.
  if (name === "run" || name === "service") return;
  const record = readServiceRecord();
  if (record.kind === "none") return;
  const { applyServiceDefaults, reportDamagedRecord } = await import("./service/defaults.ts");
  if (record.kind === "installed") await applyServiceDefaults(command, record.service);
  else await reportDamagedRecord(command, record.problem);
}
