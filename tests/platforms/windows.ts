/** Runs the bundled program on Deno for Windows, under Wine. */
import { assertEquals, assertStringIncludes } from "@std/assert";
import { cp } from "node:fs/promises";
import { ENTRY } from "../../scripts/compile.ts";
import { step } from "../interop/lib/installs.ts";
import { ROOT } from "../source_files.ts";
import { bundleArguments } from "./bundle_arguments.ts";
import { pasteIntoPowerShell } from "./powershell.ts";
import type { Wine } from "./wine.ts";

const PROGRAM = `C:\\Program Files\\pinnace\\${ENTRY}`;

/** `bundle` is the folder of the bundled program. */
export function installOnWindows(wine: Wine, bundle: string): Promise<void> {
  return cp(bundle, wine.onDriveC("Program Files/pinnace"), { recursive: true });
}

export async function smokeOnWindows(wine: Wine): Promise<void> {
  // Wine has no network, and so cannot download the packages that the test imports.
  const driver = ["--output", wine.onDriveC("smoke.js"), "tests/platforms/windows_driver.ts"];
  await step(ROOT, Deno.execPath(), ["bundle", ...driver]);
  const output = await wine.deno(["run", "--allow-all", "--no-config", "C:\\smoke.js", PROGRAM]);
  assertStringIncludes(output, "passed on windows");
}

/** Pastes the next steps that commands print on Windows, for a folder that needs quotes. */
export async function pasteWindowsCommands(wine: Wine): Promise<void> {
  const nextSteps = async (...args: string[]): Promise<string[][]> => {
    const output = await wine.deno([...bundleArguments(PROGRAM), ...args]);
    assertStringIncludes(output, "keys get no protection");
    return await pasteIntoPowerShell(output.match(/(?<=^ {2})pinnace .*/gm) ?? []);
  };
  const folder = "C:\\Ann's $ites, too";
  const [ca, config] = [`${folder}\\ca`, `${folder}\\hub\\pinnace.yaml`];

  const [issue] = await nextSteps("certs", "ca", ca);
  assertEquals(issue?.slice(-2), ["--ca", ca]);
  assertEquals(await nextSteps("init", "receiver", "--dir", `${folder}\\hub`, "--ca", ca), [
    ["invite", "fra", "--namespace", "shop", "--config", config],
    ["init", "edge", "edge-1", "--receiver", "127.0.0.1", "--ca", ca],
    ["--config", config],
    ["status", "--config", config],
  ]);
  const [start] = await nextSteps("init", "edge", "fra", "--ca", ca);
  assertEquals(start, ["--config", "fra/pinnace.yaml"]);
}
