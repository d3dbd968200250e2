/** Defines the commands and their options. Each implementation is imported only when it runs. */
import { Command, CommanderError, Option } from "commander";
import { nearest } from "../base/nearest.ts";
import type { ClientKind } from "../model/settings.ts";
import { addAdminTlsOptions, type AdminTlsFlags } from "./admin/tls_flags.ts";
import { addClusterCommands } from "./cluster/commands.ts";
import { addDiffOptions, type DiffFlags, runDiff } from "./diff/flags.ts";
import { EXIT } from "./exit.ts";
import { addProbeOptions, type ProbeFlags } from "./probe/flags.ts";
import { addRenderOptions, type RenderFlags, runRender } from "./render/flags.ts";
import { addSnapshotCommands } from "./snapshots/flags.ts";
import { VERSION } from "../base/version.ts";
import { choiceOption, emptyFlagError, formatOption } from "./flags.ts";

/** Values that the entry point passes to commands. */
export interface CommandContext {
  /** URL of the module to start workers from, which is the entry point itself. */
  readonly workerUrl: string;
}

/** The options of all commands, as parsed by Commander. */
interface Options extends AdminTlsFlags {
  readonly config?: string;
  readonly store?: string;
  readonly adoptStore?: boolean;
  readonly admin?: string;
  readonly tokenFile?: string;
  readonly format?: string;
  readonly as?: ClientKind;
  readonly watch?: boolean;
  readonly verbose?: boolean;
}

/** Sets the exit code. */
type Exit = (code: number) => void;

/** The flags that a command requires. */
type RequiredFlags = "config" | "config or admin";

/** Runs a command and returns its exit code. */
type Action = (options: Options & { readonly config: string }, names: string[]) => Promise<number>;

/** Like {@link Action}, for a command that calls the admin API and may have no `--config`. */
type AdminAction = (options: Options, names: string[]) => Promise<number>;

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
        ? runAction(program, run as AdminAction, options, [], { exit, needs: "config" })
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
  addSnapshotCommands(program, (command, action) => adminCommand(command, action, exit));
  addSourceCommands(program, exit);
  addClusterCommands(program, exit);
  return program;
}

const HELP_HINT = "Run 'pinnace --help' for usage.\n";

const STORE = new Option(
  "--store <dir>",
  "Snapshot store directory (default: data/ next to the configuration)",
);

const ADOPT_STORE = new Option(
  "--adopt-store",
  "Use the store even if it belongs to another configuration",
);

const ADMIN = new Option(
  "--admin <host:port>",
  "Admin API address; prefix with https:// for TLS (default: the `admin` setting)",
);

const TOKEN_FILE = new Option(
  "--token-file <file>",
  "File with the admin token (default: the token in the store)",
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

function addStatusCommand(program: Command, exit: Exit): void {
  adminCommand(
    program.command("status"),
    async (options) => {
      const { format = "text", watch = false, verbose = false, ...adminOptions } = options;
      const { status } = await import("./status/status.ts");
      return await status({ ...adminOptions, format: format as "text" | "json", watch, verbose });
    },
    exit,
  ).addOption(formatOption("json"))
    .option("-w, --watch", "Watch for changes until interrupted")
    .option("-V, --verbose", "Show one row per peer subscription, and every run-time finding")
    .description("Show the peers, sinks and sources of a running instance");
}

function addSourceCommands(program: Command, exit: Exit): void {
  const sources = program.command("sources").helpCommand(false)
    .description("Manage the sources of a running instance");
  const list = sources.command("list").description("List sources and their state")
    .addOption(formatOption("json"));
  adminCommand(
    list,
    async (options) => await (await import("./sources/sources.ts")).list(options),
    exit,
  );
  const forget = sources.command("forget").argument(
    "<name>",
    "Source name, as shown by `pinnace sources list`",
  )
    .description("Remove a disconnected source and its resources");
  adminCommand(forget, async (options, [name]) => {
    if (!name) return forget.error("error: the source name must not be empty");
    return await (await import("./sources/sources.ts")).forget(options, name);
  }, exit);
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
  return withAction(withConfig(command), action as AdminAction, { exit, needs: "config" });
}

/** Adds the connection flags and the action to a command that calls the admin API. */
function adminCommand(
  command: Command,
  action: AdminAction,
  exit: Exit,
): Command {
  withAction(withConfig(command), action, { exit, needs: "config or admin" })
    .addOption(ADMIN).addOption(STORE).addOption(TOKEN_FILE);
  return addAdminTlsOptions(command);
}

interface ActionOptions {
  readonly exit: Exit;
  readonly needs: RequiredFlags;
}

function withAction(command: Command, action: AdminAction, options: ActionOptions): Command {
  return command.action((...args: unknown[]) => {
    const names = (args.slice(0, -2) as (string | string[])[]).flat();
    return runAction(command, action, command.opts<Options>(), names, options);
  });
}

function withConfig(command: Command): Command {
  return command.option("-c, --config <file|dir>", "Configuration file or directory");
}

async function runAction(
  command: Command,
  action: AdminAction,
  options: Options,
  names: string[],
  { exit, needs }: ActionOptions,
): Promise<void> {
  // Commander would report a missing required option instead of a misspelt one, so check here.
  if (options.config === undefined && needs === "config") {
    return command.error("error: --config is required, for example --config services.yaml");
  }
  if (options.config === undefined && options.admin === undefined) {
    return command.error("error: --admin host:port or --config is required");
  }
  const empty = emptyFlagError(options);
  if (empty !== undefined) return command.error(`error: ${empty}`);
  exit(await action(options, names));
}

function unknownCommand(program: Command, name: string): never {
  const near = nearest(name, program.commands.map((command) => command.name()));
  const hint = near === undefined ? "" : `\n(Did you mean ${near}?)`;
  return program.error(`error: unknown command '${name}'${hint}`);
}
