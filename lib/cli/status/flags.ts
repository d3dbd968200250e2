/** Flags of `pinnace status`. */
import type { Command } from "commander";
import { adminCommand } from "../admin/flags.ts";
import type { Exit } from "../exit.ts";
import { formatOption } from "../flags.ts";
import type { StatusOptions } from "./status.ts";

export function addStatusCommand(program: Command, exit: Exit): void {
  adminCommand<Partial<StatusOptions>>(
    program.command("status"),
    async (options) => {
      const { format = "text", watch = false, verbose = false, ...adminOptions } = options;
      const { status } = await import("./status.ts");
      return await status({ ...adminOptions, format, watch, verbose });
    },
    exit,
  ).addOption(formatOption("json"))
    .option("-w, --watch", "Watch for changes until interrupted")
    .option("-V, --verbose", "Show one row per peer subscription, and every run-time finding")
    .description("Show the peers, sinks and sources of a running instance");
}
