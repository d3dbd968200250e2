/** Flags of `pinnace explain`. */
import type { Command } from "commander";
import type { ClientKind } from "../../../base/model/settings.ts";
import type { AdminOptions } from "../admin/client.ts";
import { addConnectionOptions, CONNECTION_FLAGS } from "../admin/flags.ts";
import { withExamples } from "../examples.ts";
import type { Exit } from "../exit.ts";
import { choiceOption, emptyFlagError, formatOption } from "../flags.ts";
import { flaggedFiles, requiredFiles, sortArguments, withFiles } from "../input/flags.ts";
import { exists, isPipe, looksLikePath } from "../input/paths.ts";
import { standardScreens } from "../output/terminal.ts";

interface ExplainFlags extends Omit<AdminOptions, "config"> {
  readonly running?: true;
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
    .option("--running", "Include the remote sources and health checks of the running instance")
    .description("Explain what each client type receives for a service, and why");
  addConnectionOptions(command);
  withExamples(
    command,
    ["Explain a service", "explain pinnace.yaml shop/orders"],
    ["Show only what Envoy receives for a host", "explain pinnace.yaml api.example.com --as envoy"],
    ["Explain a service from a registry", "explain pinnace.yaml orders.service.consul --running"],
    ["Explain the rule of a finding", "explain istio/port-protocol"],
  );
  command.action(async (args: string[], flags: ExplainFlags) => {
    const { as, format = "text" } = flags;
    const empty = emptyFlagError(flags);
    if (empty !== undefined) return command.error(`error: ${empty}`);
    const { files, service } = readArguments(command, args);
    if (files.length + flaggedFiles(command).length === 0 && await isRuleId(service)) {
      const { showRules } = await import("../rules/rules.ts");
      return exit(await showRules({ ids: [service], format }, standardScreens()));
    }
    const config = requiredFiles(command, files);
    const { explain } = await import("./explain.ts");
    const running = runningOptions(flags, config[0]!);
    const options = { config, service, format, ...(as && { as }), ...(running && { running }) };
    exit(await explain(options, standardScreens()));
  });
}

/** Any connection flag implies `--running`. A pipe cannot be read again for its admin address. */
function runningOptions(flags: ExplainFlags, config: string): AdminOptions | undefined {
  const given = CONNECTION_FLAGS.filter((name) => flags[name] !== undefined);
  if (!flags.running && given.length === 0) return undefined;
  return {
    ...Object.fromEntries(given.map((name) => [name, flags[name]])),
    ...(!isPipe(config) && { config }),
  };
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
