/** Flags of `pinnace run`, which is also the default command. */
import type { Command } from "commander";
import { SERVICE_STORE } from "../../daemon/config/installed_service.ts";
import { openFileLimit } from "../../../core/net/listen/open_files.ts";
import { STORE } from "../admin/flags.ts";
import { requiredConfig, withConfig } from "../config_flags.ts";
import { withExamples } from "../examples.ts";
import type { Exit } from "../exit.ts";
import { fileAdvice } from "../help/unknown_command.ts";
import { defaultConfigs, retryWith } from "../input/default_config.ts";
import { exists, looksLikePath, statOf } from "../input/paths.ts";
import { onReload } from "../interrupt.ts";
import { EarlyWorker } from "./early_worker.ts";

/** Values that the entry point passes to commands. */
export interface CommandContext {
  /** URL of the module to start workers from. */
  readonly workerUrl: string;
  /** Set if the command is all that the process runs, and `Deno.exit` follows however it ends. */
  readonly ownsProcess?: boolean;
}

interface RunFlags {
  readonly store?: string;
  readonly adoptStore?: boolean;
}

export function addRunCommand(program: Command, exit: Exit, context: CommandContext): void {
  const command = withExamples(
    addRunOptions(program.command("run")).description(
      "Serve a configuration (the default command)",
    ),
    ["Serve a file, and apply its edits", "run --config pinnace.yaml"],
    [
      "Serve a directory, with the store elsewhere",
      "run --config /etc/pinnace --store /var/lib/pinnace",
    ],
  );
  command.allowExcessArguments().action(async () => {
    const [stray] = command.args;
    if (stray === undefined) return exit(await serve(command, context));
    const isFile = looksLikePath(stray) || exists(stray);
    const advice = isFile ? `\n${fileAdvice(command, stray)}` : "";
    command.error(`error: unexpected argument '${stray}'${advice}`);
  });
}

/** Adds the flags of `run` to a command. */
export function addRunOptions(command: Command): Command {
  return withConfig(command).addOption(STORE)
    .option("--adopt-store", "Use the store even if it belongs to another configuration");
}

/** Serves with the command's flags, and returns the exit code. */
export async function serve(command: Command, context: CommandContext): Promise<number> {
  if (context.ownsProcess) giveUpRunningPrograms();
  refuseToDisplaceService(command);
  const config = requiredConfig(command);
  // A SIGHUP would end the process while the modules load. The files are read afterwards anyway.
  using _earlyReload = onReload(() => {});
  using earlyWorker = new EarlyWorker(context.workerUrl);
  const { run } = await import("./run.ts");
  return await run({ ...command.opts<RunFlags>(), config, ...context, earlyWorker });
}

/**
 * Lets `run` default to the service's configuration only for the service's user, whom the lock of
 * the store stops while the service runs. Root would leave files that the service cannot read,
 * and a second store would give the receiver two edges with one identity.
 */
function refuseToDisplaceService(command: Command): void {
  const { config, store } = command.opts();
  const [first, local] = config === undefined ? defaultConfigs() : [];
  if (!first?.isInstalled || (store === undefined && mayUseServiceStore())) return;
  const lines = [
    `error: the default is ${first.path}, which belongs to the installed service`,
    "To start the service, run: sudo systemctl start pinnace",
    "To see its state, run: pinnace status",
    ...local ? [`To serve ./${local.path} instead, run: ${retryWith(command, local.path)}`] : [],
  ];
  command.error(lines.join("\n"));
}

function mayUseServiceStore(): boolean {
  const store = statOf(SERVICE_STORE);
  if (store === undefined) return true;
  // The program runs without Deno's permission to ask for its user, but a new file shows it.
  try {
    const file = Deno.makeTempFileSync();
    const { uid } = Deno.statSync(file);
    Deno.removeSync(file);
    return uid === store.uid;
  } catch {
    return false;
  }
}

/** Must precede the first worker, which keeps a copy of the permissions that it started with. */
function giveUpRunningPrograms(): void {
  openFileLimit(); // its first call needs every permission
  Deno.permissions.revokeSync({ name: "run" });
}
