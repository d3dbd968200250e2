/** Flags of `pinnace explain`. */
import type { Command } from "commander";
import type { ClientKind } from "../../model/settings.ts";
import { requiredConfig, withConfig } from "../config_flags.ts";
import type { Exit } from "../exit.ts";
import { choiceOption, formatOption } from "../flags.ts";

interface ExplainFlags {
  readonly format?: "text" | "json";
  readonly as?: ClientKind;
}

export function addExplainCommand(program: Command, exit: Exit): void {
  const command = withConfig(program.command("explain"))
    .argument("<service>", "Service to explain: namespace/name, name or host")
    .addOption(
      choiceOption("--as <kind>", "Show only this client type", [
        "istio",
        "envoy",
        "grpc",
        "dubbo",
      ]),
    )
    .addOption(formatOption("json"))
    .description("Explain what each client type receives for a service, and why");
  command.action(async (service: string, { as, format = "text" }: ExplainFlags) => {
    const config = requiredConfig(command);
    const [{ explain }, { standardScreens }] = await Promise.all([
      import("./explain.ts"),
      import("../output/terminal.ts"),
    ]);
    exit(await explain({ config, service, format, ...(as && { as }) }, standardScreens()));
  });
}
