/** Flags of `pinnace check`. */
import type { Command } from "commander";
import { requiredConfig, withConfig, withFilenameAlias } from "../config_flags.ts";
import { withExamples } from "../examples.ts";
import type { Exit } from "../exit.ts";
import { collect, formatOption } from "../flags.ts";

interface CheckFlags {
  readonly sink?: readonly string[];
  readonly source?: readonly string[];
  readonly timeout?: string;
  readonly strict?: boolean;
  readonly format?: "text" | "json";
}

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
      "Also fail on warnings, on unverified steps, and if there is nothing to check",
    )
    .addOption(formatOption("json"))
    .description("Test the connection to each sink, step by step, without pushing");
  withExamples(
    command,
    ["Test every sink and pulled source", "check --config edge.yaml"],
    ["Test one sink, and print JSON", "check edge.yaml --sink cluster-1 -o json"],
  );
  command.action(async (file: string | undefined, flags: CheckFlags) => {
    const config = requiredConfig(command, file);
    const [{ check }, { standardScreens }, { parseDuration }] = await Promise.all([
      import("./check.ts"),
      import("../output/terminal.ts"),
      import("../../../core/config/settings/units.ts"),
    ]);
    const { sink: sinks = [], source: sources = [], strict = false, format = "text" } = flags;
    const timeout = flags.timeout === undefined ? undefined : parseDuration(flags.timeout) ?? 0;
    if (timeout !== undefined && (timeout <= 0 || timeout > MAX_TIMEOUT)) {
      command.error("error: invalid --timeout: expected a duration such as 10s, up to 1h");
    }
    exit(await check({ config, sinks, sources, timeout, strict, format }, standardScreens()));
  });
}
