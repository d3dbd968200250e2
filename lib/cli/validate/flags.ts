/** Flags of `pinnace validate`. */
import type { Command } from "commander";
import type { ClientKind } from "../../model/settings.ts";
import { requiredConfig, withConfig } from "../config_flags.ts";
import type { Exit } from "../exit.ts";
import { choiceOption, formatOption } from "../flags.ts";

interface ValidateFlags {
  readonly format?: "text" | "json" | "sarif";
  readonly as?: readonly ClientKind[];
}

export function addValidateCommand(program: Command, exit: Exit): void {
  const command = withConfig(program.command("validate"))
    .addOption(formatOption("json", "sarif"))
    .addOption(
      choiceOption("--as <kind>", "Check for these client types only (repeatable)", [
        "envoy",
        "grpc",
        "dubbo",
        "istio",
      ], { repeatable: true }),
    )
    .description("Check a configuration for errors and warnings");
  command.action(async ({ format = "text", as }: ValidateFlags) => {
    const config = requiredConfig(command);
    const { validate } = await import("./validate.ts");
    exit(await validate({ config, format, ...(as && { as }) }));
  });
}
