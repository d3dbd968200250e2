/** Flags of `pinnace check`. */
import { type Command, Option } from "commander";
import { fallbackAddress } from "../admin/address.ts";
import type { AdminOptions } from "../admin/client.ts";
import { addConnectionOptions, ADMIN_FLAGS, CONNECTION_FLAGS } from "../admin/flags.ts";
import { requiredConfig, withConfig, withFilenameAlias } from "../config_flags.ts";
import { withExamples } from "../examples.ts";
import type { Exit } from "../exit.ts";
import { collect, emptyFlagError, formatOption, optionName } from "../flags.ts";
import type { ReceiverFlags } from "../sites/receiver.ts";

interface CheckFlags extends AdminOptions, ReceiverFlags {
  readonly sink?: readonly string[];
  readonly source?: readonly string[];
  readonly timeout?: string;
  readonly files?: string;
  readonly site?: readonly string[];
  readonly strict?: boolean;
  readonly verbose?: boolean;
  readonly format?: "text" | "json" | "markdown";
}

const CLUSTER_FLAGS = ["kubeconfig", "context", "receiverNamespace"] as const;

const PREVIEW_FLAGS = ["site", "verbose", ...CLUSTER_FLAGS, ...CONNECTION_FLAGS] as const;

/** Upper bound of `--timeout`, in milliseconds. */
const MAX_TIMEOUT = 3_600_000;

export function addCheckCommand(program: Command, exit: Exit): void {
  const command = withFilenameAlias(withConfig(program.command("check")))
    .argument("[file]", "Configuration file or directory, instead of --config")
    .option("--sink <name>", "Check only this sink (repeatable)", collect)
    .option("--source <name>", "Check only this pulled source (repeatable)", collect)
    .option("--timeout <duration>", "Time for each connection and answer (default: as in run)")
    .option(
      "--strict",
      "Also fail on warnings, on what cannot be verified, and if there is nothing to check",
    )
    .addOption(formatOption("json", "markdown"))
    .addOption(
      new Option(
        "--files <dir>",
        "Preview what the receiver would do with each DIR/NAME/pinnace.yaml",
      )
        .conflicts(["source", "timeout"]),
    )
    .option("--site <name>", "With --files: preview only this site (repeatable)", collect)
    .option("-V, --verbose", "With --files: also show the Istio objects that services generate")
    .addOption(clusterOption("--kubeconfig <file>", "With --files: the cluster of the replicas"))
    .addOption(clusterOption("--context <name>", "With --files: the context in the kubeconfig"))
    .addOption(
      clusterOption("--receiver-namespace <name>", "With --files: the replicas' namespace"),
    )
    .summary("Test the connection to each sink, or preview the files of all sites")
    .description(
      "Test the connection to each sink, step by step, without pushing. With --files, preview " +
        "what a receiver would do with the folders of its sites; --admin names a single receiver",
    );
  addConnectionOptions(command);
  withExamples(
    command,
    ["Test every sink and pulled source", "check --config edge.yaml"],
    ["Test one sink, and print JSON", "check edge.yaml --sink cluster-1 -o json"],
    ["Preview a pull request", "check --files sites/ --context prod"],
  );
  command.action(async (file: string | undefined, flags: CheckFlags) => {
    if (flags.files !== undefined) return exit(await runPreview(command, flags.files, flags));
    const stray = PREVIEW_FLAGS.find((name) => flags[name] !== undefined);
    if (stray !== undefined) command.error(`error: --${optionName(stray)} needs --files`);
    const { sink: sinks = [], source: sources = [], strict = false, format = "text" } = flags;
    if (format === "markdown") return command.error("error: --format markdown needs --files");
    const config = requiredConfig(command, file);
    const [{ check }, { standardScreens }, { parseDuration }] = await Promise.all([
      import("./check.ts"),
      import("../output/terminal.ts"),
      import("../../../core/config/settings/units.ts"),
    ]);
    const timeout = flags.timeout === undefined ? undefined : parseDuration(flags.timeout) ?? 0;
    if (timeout !== undefined && (timeout <= 0 || timeout > MAX_TIMEOUT)) {
      command.error("error: invalid --timeout: expected a duration such as 10s, up to 1h");
    }
    exit(await check({ config, sinks, sources, timeout, strict, format }, standardScreens()));
  });
}

function clusterOption(flags: string, description: string): Option {
  return new Option(flags, description).conflicts([...ADMIN_FLAGS]);
}

/** With `--files`, `--config` names the configuration of a single receiver. */
async function runPreview(command: Command, files: string, flags: CheckFlags): Promise<number> {
  const {
    site: sites = [],
    sink: sinks = [],
    strict = false,
    verbose = false,
    format = "text",
    timeout: _,
    ...receiver
  } = flags;
  const problem = command.args.length > 0
    ? "--files takes the place of a configuration; omit one of them"
    : emptyFlagError(flags);
  if (problem !== undefined) command.error(`error: ${problem}`);
  const isNamed = fallbackAddress().origin !== "default" ||
    ADMIN_FLAGS.some((flag) => command.getOptionValueSource(flag) === "cli");
  const { previewFiles } = await import("../preview/preview.ts");
  return await previewFiles({ files, sites, sinks, strict, verbose, format }, receiver, isNamed);
}
