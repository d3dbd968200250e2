/** Flags of `pinnace rules`. */
import type { Command } from "commander";
import { withExamples } from "../examples.ts";
import type { Exit } from "../exit.ts";
import { formatOption } from "../flags.ts";
import type { RulesOptions } from "./rules.ts";

const SEARCH = Deno.build.os === "windows" ? "findstr /i" : "grep -i";

export function addRulesCommand(program: Command, exit: Exit): void {
  const command = program.command("rules")
    .description("List the validation rules, or explain some of them")
    .argument("[id...]", "Rule id from a finding, or a prefix such as view/ to list")
    .addOption(formatOption("json"))
    .action(async (ids: string[], { format = "text" }: Partial<RulesOptions>) => {
      const [{ showRules }, { standardScreens }] = await Promise.all([
        import("./rules.ts"),
        import("../output/terminal.ts"),
      ]);
      exit(await showRules({ ids, format }, standardScreens()));
    });
  withExamples(
    command,
    ["Explain the rule in brackets at the end of a finding", "rules istio/port-protocol"],
    ["List the rules about files and settings", "rules config/"],
    ["Search all rules", `rules | ${SEARCH} wildcard`],
  );
}
