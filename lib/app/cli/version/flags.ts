/** `pinnace version`. */
import type { Command } from "commander";
import { VERSION } from "../../../base/util/version.ts";
import { withExamples } from "../examples.ts";
import { formatOption } from "../flags.ts";
import { print, safeJson } from "../output/terminal.ts";

export function addVersionCommand(program: Command): void {
  withExamples(
    program.command("version").description("Print the version").addOption(formatOption("json")),
    ["Print the version", "version"],
    ["Add the runtime and platform, for a bug report", "version -o json"],
  ).action(async ({ format }: { readonly format?: "text" | "json" }) => {
    const { version: { deno }, build: { os, arch } } = Deno;
    const json = safeJson({ version: VERSION, deno, os, arch }, 2);
    await print(`${format === "json" ? json : `pinnace ${VERSION}`}\n`, Deno.stdout);
  });
}
