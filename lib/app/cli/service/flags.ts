/** Subcommands and flags of `pinnace service`. */
import type { Command } from "commander";
import { readServiceRecord, SWAP_VARIABLE } from "../../daemon/config/installed_service.ts";
import { requiredConfig, withConfig } from "../config_flags.ts";
import { withExamples } from "../examples.ts";
import type { Exit } from "../exit.ts";

const INSTALL = [
  "Run an edge from now on, and after every boot (as root)",
  "service install --config fra/pinnace.yaml",
] as const;
const UNINSTALL = ["Remove the service (as root)", "service uninstall"] as const;

export function addServiceCommands(program: Command, exit: Exit): void {
  const service = program.command("service").helpCommand(false)
    .description("Install or remove the systemd service");
  withExamples(service, INSTALL, UNINSTALL);

  const install: Command = withConfig(service.command("install"))
    .description("Copy a configuration to /etc/pinnace, and run it under systemd")
    .option("--store <dir>", "Existing store to copy (default: data/ next to the configuration)")
    .action(async (flags: { readonly config?: string; readonly store?: string }) => {
      if (Deno.env.has(SWAP_VARIABLE)) {
        return exit(await (await import("./swap_process.ts")).runSwap());
      }
      const isRepeat = flags.config === undefined && readServiceRecord().kind !== "none";
      const config = isRepeat ? undefined : requiredConfig(install);
      exit(await (await import("./install.ts")).install(config, flags));
    });
  withExamples(install, INSTALL, ["Upgrade the service to this version", "service install"]);

  const uninstall = service.command("uninstall")
    .description("Stop and remove the service; keep its configuration, keys and store")
    .action(async () => exit(await (await import("./uninstall.ts")).uninstall()));
  withExamples(uninstall, UNINSTALL);
}
