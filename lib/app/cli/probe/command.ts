/** Defines `pinnace probe`. */
import type { Command } from "commander";
import { withExamples } from "../examples.ts";
import type { Exit } from "../exit.ts";
import { addProbeOptions, type ProbeFlags } from "./flags.ts";

export function addProbeCommand(program: Command, exit: Exit): void {
  const command = withExamples(
    addProbeOptions(program.command("probe")),
    ["Fetch every kind over MCP", "probe 127.0.0.1:15010"],
    ["Print the ServiceEntries", "probe 127.0.0.1:15010 --collection ServiceEntry -o yaml"],
    ["Subscribe as Envoy, and print updates", "probe 127.0.0.1:15010 --as envoy --follow"],
  );
  command.action(async (address: string, given: ProbeFlags) => {
    const { readProbeOptions } = await import("./options.ts");
    const options = readProbeOptions(address, given);
    if (typeof options === "string") return command.error(`error: ${options}`);
    exit(await (await import("./probe.ts")).probe(options));
  });
}
