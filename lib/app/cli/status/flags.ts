/** Flags of `pinnace status`. */
import { type Command, InvalidArgumentError, Option } from "commander";
import { parseDuration } from "../../../core/config/settings/units.ts";
import { adminCommand } from "../admin/flags.ts";
import { withExamples } from "../examples.ts";
import type { Exit } from "../exit.ts";
import { formatOption } from "../flags.ts";
import type { StatusOptions } from "./status.ts";
import type { WaitOptions } from "./wait.ts";

type StatusFlags = Partial<StatusOptions & WaitOptions & { readonly wait: boolean }>;

/** In milliseconds. */
export const TIMEOUT = { default: 120_000, max: 86_400_000 };

export function addStatusCommand(program: Command, exit: Exit): void {
  const command: Command = program.command("status");
  const action = async ({ format = "text", wait, timeout, minPeers, ...flags }: StatusFlags) => {
    if (wait) {
      const { waitForSync } = await import("./wait.ts");
      const { standardScreens } = await import("../output/terminal.ts");
      const limits = { timeout: timeout ?? TIMEOUT.default, minPeers: minPeers ?? 0 };
      return await waitForSync({ ...flags, ...limits, format }, standardScreens());
    }
    if ((timeout ?? minPeers) !== undefined) {
      return command.error("error: --timeout and --min-peers need --wait");
    }
    const { status } = await import("./status.ts");
    return await status({ watch: false, verbose: false, ...flags, format });
  };
  adminCommand(command, action, exit).addOption(formatOption("json"))
    .option("-w, --watch", "Watch for changes until interrupted")
    .option("-V, --verbose", "Show the tables of peers, sinks, sources, findings and changes")
    .addOption(
      new Option("--wait", "Exit 0 once every sink and connected peer has the current files")
        .conflicts("watch"),
    )
    .option("--timeout <duration>", "With --wait: exit 1 after this time (default: 2m)", timeoutOf)
    .option(
      "--min-peers <number>",
      "With --wait: also wait for this many peers to connect",
      countOf,
    )
    .description("Show whether the services of a running instance work, and what to do if not");
  withExamples(
    command,
    ["Show the instance at PINNACE_ADMIN or the default address", "status"],
    ["Follow the instance that runs a configuration", "status --config pinnace.yaml --watch"],
    [
      "Wait until an edit has reached every sink",
      "status --config pinnace.yaml --wait --timeout 5m",
    ],
  );
}

export function timeoutOf(text: string): number {
  const ms = text === "0" ? 0 : parseDuration(text);
  if (ms !== undefined && ms <= TIMEOUT.max) return ms;
  throw new InvalidArgumentError("Expected a duration with a unit, such as 30s or 5m, up to 24h.");
}

function countOf(text: string): number {
  if (/^\d{1,9}$/.test(text)) return Number(text);
  throw new InvalidArgumentError("Expected a whole number.");
}
