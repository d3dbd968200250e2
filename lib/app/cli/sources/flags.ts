/** Subcommands and flags of `pinnace sources`. */
import type { Command } from "commander";
import { adminCommand } from "../admin/flags.ts";
import type { AdminOptions } from "../admin/client.ts";
import { withExamples } from "../examples.ts";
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
    "Source name, as shown by `pinnace sources list`, or `istiod`",
  )
    .option("--encoded", "The name is percent-encoded, as in the commands that alerts suggest")
    .description("Remove a disconnected source and its resources");
  adminCommand<AdminOptions & { readonly encoded?: boolean }>(forget, async (options, [given]) => {
    if (!given) return forget.error("error: the source name must not be empty");
    const name = options.encoded ? decode(given) : given;
    if (name === undefined) return forget.error("error: invalid percent-encoding; omit --encoded");
    return await (await import("./sources.ts")).forget(options, name);
  }, exit);
  withExamples(sources, ["List the sources of the local instance", "sources list"]);
  withExamples(
    list,
    ["List the sources of the local instance", "sources list"],
    ["Print them as JSON", "sources list --config receiver.yaml --format json"],
  );
  withExamples(
    forget,
    ["Remove a retired edge", "sources forget edge-1 --config receiver.yaml"],
    ["Stop waiting for an istiod that is gone", "sources forget istiod --config pinnace.yaml"],
  );
}

function decode(text: string): string | undefined {
  try {
    return decodeURIComponent(text);
  } catch {
    return undefined;
  }
}
