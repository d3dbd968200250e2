/** Subcommands and flags of `pinnace sources`. */
import type { Command } from "commander";
import { adminCommand } from "../admin/flags.ts";
import type { Exit } from "../exit.ts";
import { formatOption } from "../flags.ts";

export function addSourceCommands(program: Command, exit: Exit): void {
  const sources = program.command("sources").helpCommand(false)
    .description("Manage the sources of a running instance");
  const list = sources.command("list").description("List sources and their state")
    .addOption(formatOption("json"));
  adminCommand(
    list,
    async (options) => await (await import("./sources.ts")).list(options),
    exit,
  );
  const forget = sources.command("forget").argument(
    "<name>",
    "Source name, as shown by `pinnace sources list`",
  )
    .description("Remove a disconnected source and its resources");
  adminCommand(forget, async (options, [name]) => {
    if (!name) return forget.error("error: the source name must not be empty");
    return await (await import("./sources.ts")).forget(options, name);
  }, exit);
}
