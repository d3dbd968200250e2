/** Defines the commands and their options. Each implementation is imported only when it runs. */
import { Command, CommanderError, Option } from "commander";
import { nearest } from "../base/nearest.ts";
import type { ClientKind } from "../model/settings.ts";
import { STORE } from "./admin/flags.ts";
import { addClusterCommands } from "./cluster/commands.ts";
import { addDiffOptions, type DiffFlags, runDiff } from "./diff/flags.ts";
import { EXIT, type Exit } from "./exit.ts";
import { addProbeOptions, type ProbeFlags } from "./probe/flags.ts";
import { addRenderOptions, type RenderFlags, runRender } from "./render/flags.ts";
import { addSnapshotCommands } from "./snapshots/flags.ts";
import { addSourceCommands } from "./sources/flags.ts";
import { addStatusCommand } from "./status/flags.ts";
import { VERSION } from "../base/version.ts";
import { choiceOption, emptyFlagError, formatOption } from "./flags.ts";

/** Values that the entry point passes to commands. */
export interface CommandContext {
  /** URL of the module to start workers from, which is the entry point itself. */
  readonly workerUrl: string;
}

/** The options of all commands, as parsed by Commander. */
interface Options {
  readonly config?: string;
  readonly store?: string;
  readonly adoptStore?: boolean;
  readonly format?: string;
  readonly as?: ClientKind;
}

/** Runs a command and returns its exit code. */
type Action = (options: Options & { readonly config: string }, names: string[]) => Promise<number>;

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
  const run: Action = async (options) =>
    await (await import("./run/run.ts")).run({ ...options, ...context });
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
  withConfig(program).addOption(STORE).addOption(ADOPT_STORE).argument("[command]").action(
    (name: string | undefined, options: Partial<Options>) =>
      name === undefined
        ? runAction(program, run, options, [], exit)
        : unknownCommand(program, name),
  );
  configCommand(program.command("run"), run, exit).addOption(STORE).addOption(ADOPT_STORE)
    .description("Serve a configuration (the default command)");
  configCommand(
    program.command("validate"),
    async ({ config, format = "text", as }) => {
      const { validate } = await import("./validate/validate.ts");
      const kinds = as === undefined ? {} : { as: [as].flat() };
      return await validate({ config, format: format as "text" | "json" | "sarif", ...kinds });
    },
    exit,
  ).addOption(formatOption("json", "sarif"))
    .addOption(
      choiceOption("--as <kind>", "Check for these client types only (repeatable)", [
        "envoy",
        "grpc",
        "dubbo",
        "istio",
      ], { repeatable: true }),
    )
    .description("Check a configuration for errors and warnings");
  addRenderCommand(program, exit);
  addDiffCommand(program, exit);
  addExplainCommand(program, exit);
  addStatusCommand(program, exit);
  addProbeCommand(program, exit);
  addSnapshotCommands(program, exit);
  addSourceCommands(program, exit);
  addClusterCommands(program, exit);
  return program;
}

const HELP_HINT = "Run 'pinnace --help' for usage.\n";

const ADOPT_STORE = new Option(
  "--adopt-store",
  "Use the store even if it belongs to another configuration",
);

function addRenderCommand(program: Command, exit: Exit): void {
  const command = addRenderOptions(program.command("render"));
  const action: Action = async (options, names) => {
    const done = await runRender(options as RenderFlags, names);
    return typeof done === "number" ? done : command.error(`error: ${done}`);
  };
  configCommand(command, action, exit);
}

function addDiffCommand(program: Command, exit: Exit): void {
  const command = addDiffOptions(program.command("diff"));
  command.action(async (first: string, second: string | undefined, flags: DiffFlags) => {
    const done = await runDiff(flags, [first, second]);
    if (typeof done === "string") return command.error(`error: ${done}`);
    exit(done);
  });
}

function addExplainCommand(program: Command, exit: Exit): void {
  configCommand(
    program.command("explain").argument(
      "<service>",
      "Service to explain: namespace/name, name or host",
    ),
    async ({ config, as, format = "text" }, [service]) => {
      const [{ explain }, { standardScreens }] = await Promise.all([
        import("./explain/explain.ts"),
        import("./output/terminal.ts"),
      ]);
      const options = { config, service: service!, format: format as "text" | "json" };
      return await explain({ ...options, ...(as && { as }) }, standardScreens());
    },
    exit,
  ).addOption(
    choiceOption("--as <kind>", "Show only this client type", ["istio", "envoy", "grpc", "dubbo"]),
  ).addOption(formatOption("json"))
    .description("Explain what each client type receives for a service, and why");
}

function addProbeCommand(program: Command, exit: Exit): void {
  const command = addProbeOptions(program.command("probe"));
  command.action(async (address: string, given: ProbeFlags) => {
    const { readProbeOptions } = await import("./probe/options.ts");
    const options = readProbeOptions(address, given);
    if (typeof options === "string") return command.error(`error: ${options}`);
    exit(await (await import("./probe/probe.ts")).probe(options));
  });
}

/** Adds `--config` and the action to a command that reads a configuration. */
function configCommand(command: Command, action: Action, exit: Exit): Command {
  return withConfig(command).action((...args: unknown[]) => {
    const names = (args.slice(0, -2) as (string | string[])[]).flat();
    return runAction(command, action, command.opts<Options>(), names, exit);
  });
}

function withConfig(command: Command): Command {
  return command.option("-c, --config <file|dir>", "Configuration file or directory");
}

async function runAction(
  command: Command,
  action: Action,
  options: Options,
  names: string[],
  exit: Exit,
): Promise<void> {
  // Commander would report a missing required option instead of a misspelt one, so check here.
  if (options.config === undefined) {
    return command.error("error: --config is required, for example --config services.yaml");
  }
  const empty = emptyFlagError(options);
  if (empty !== undefined) return command.error(`error: ${empty}`);
  exit(await action({ ...options, config: options.config }, names));
}

function unknownCommand(program: Command, name: string): never {
  const near = nearest(name, program.commands.map((command) => command.name()));
  const hint = near === undefined ? "" : `\n(Did you mean ${near}?)`;
  return program.error(`error: unknown command '${name}'${hint}`);
}
