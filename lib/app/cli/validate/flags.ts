/** Flags of `pinnace validate`. */
import type { Command } from "commander";
import { withExamples } from "../examples.ts";
import type { Exit } from "../exit.ts";
import { choiceOption, formatOption } from "../flags.ts";
import { requiredFiles, withFiles } from "../input/flags.ts";
import type { CheckedKind } from "./audiences.ts";

interface ValidateFlags {
  readonly format?: "text" | "json" | "sarif";
  readonly strict?: boolean;
  readonly as?: readonly CheckedKind[];
}

export function addValidateCommand(program: Command, exit: Exit): void {
  const command = withFiles(program.command("validate"))
    .argument("[file...]", "Configurations to check, each on its own; - for standard input")
    .option("--strict", "Also fail on warnings")
    .addOption(formatOption("json", "sarif"))
    .addOption(
      choiceOption("--as <kind>", "Check for these client types only (repeatable)", [
        "envoy",
        "grpc",
        "dubbo",
        "istio",
        "sidecar",
        "ambient",
      ], { repeatable: true }),
    )
    .description("Check a configuration for errors and warnings");
  withExamples(
    command,
    ["Check a configuration", "validate pinnace.yaml"],
    ["Fail a CI job on warnings too", "validate pinnace.yaml --strict"],
    ["Check two configurations, with one report for CI", "validate edge.yaml hub/ -o sarif"],
    ["Warn about what proxyless gRPC clients would lose", "validate pinnace.yaml --as grpc"],
    ["Check generated manifests", { line: "helm template ./chart | pinnace validate -" }],
  );
  command.action(
    async (files: string[], { format = "text", strict = false, as }: ValidateFlags) => {
      const configs = requiredFiles(command, files);
      const { validate } = await import("./validate.ts");
      exit(await validate({ configs, format, strict, ...(as && { as }) }));
    },
  );
}
