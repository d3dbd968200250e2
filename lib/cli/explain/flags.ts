/** Flags of `pinnace explain`. */
import type { Command } from "commander";
import type { ClientKind } from "../../model/settings.ts";
import { withExamples } from "../examples.ts";
import type { Exit } from "../exit.ts";
import { choiceOption, formatOption } from "../flags.ts";
import { flaggedFiles, requiredFiles, sortArguments, withFiles } from "../input/flags.ts";
import { exists, looksLikePath } from "../input/paths.ts";
import { standardScreens } from "../output/terminal.ts";

interface ExplainFlags {
  readonly format?: "text" | "json";
  readonly as?: ClientKind;
}

export function addExplainCommand(program: Command, exit: Exit): void {
  const command = withFiles(program.command("explain"))
    .usage("[options] [file...] <service>\n       pinnace explain [options] <rule>")
    .argument(
      "[file|service|rule...]",
      "Files or directories to read together, and one service (namespace/name, name or host)",
    )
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
  withExamples(
    command,
    ["Explain a service", "explain pinnace.yaml shop/orders"],
    ["Show only what Envoy receives for a host", "explain pinnace.yaml api.example.com --as envoy"],
    ["Explain the rule of a finding", "explain istio/port-protocol"],
  );
  command.action(async (args: string[], { as, format = "text" }: ExplainFlags) => {
    const { files, service } = readArguments(command, args);
    if (files.length + flaggedFiles(command).length === 0 && await isRuleId(service)) {
      const { showRules } = await import("../rules/rules.ts");
      return exit(await showRules({ ids: [service], format }, standardScreens()));
    }
    const config = requiredFiles(command, files);
    const { explain } = await import("./explain.ts");
    exit(await explain({ config, service, format, ...(as && { as }) }, standardScreens()));
  });
}

function readArguments(
  command: Command,
  args: readonly string[],
): { readonly files: readonly string[]; readonly service: string } {
  const { names } = sortArguments(command, args, () => true);
  const missing = names.filter((name) => !exists(name));
  if (missing.length > 1) {
    const quoted = missing.map((name) => JSON.stringify(name)).join(", ");
    command.error(`error: expected one service, but none of these is a file: ${quoted}`);
  }
  // A service may have the name of a directory, and is then the last such argument.
  const service = missing[0] ?? names.at(-1) ??
    args.slice(1).findLast((arg) => !looksLikePath(arg));
  if (service === undefined) return command.error("error: missing required argument 'service'");
  return { files: args.toSpliced(args.lastIndexOf(service), 1), service };
}

/** Includes misspelt IDs with a known prefix, for which the rules command has suggestions. */
async function isRuleId(text: string): Promise<boolean> {
  const { findRule, rulesUnder } = await import("../rules/catalog.ts");
  return findRule(text) !== undefined ||
    (text.includes("/") && rulesUnder(text.split("/")[0]!).length > 0);
}
