/**
 * `deno task smoke:platforms [powershell] [windows] [arm64]` tests the bundled program for other
 * systems than this one. The default is all three.
 *
 * It needs Debian or Ubuntu on x86-64, npm and micromamba. Wine also needs root, and Debian itself:
 * elsewhere the task says that it left those tests out, or fails if they were named.
 *
 * @module
 */
import { errorMessage } from "../../lib/base/util/error_message.ts";
import { print, runScript } from "../../scripts/script.ts";
import { TempFolder } from "../core/net/tls/certificates.ts";
import { bundleInto } from "../runner/bundle.ts";
import { smokeOnArm64 } from "./arm64.ts";
import { debianMirror } from "./downloads.ts";
import { checkHelpExamples, checkPowerShellQuoting } from "./powershell.ts";
import { installOnWindows, pasteWindowsCommands, smokeOnWindows } from "./windows.ts";
import { Wine } from "./wine.ts";

const PLATFORMS = ["powershell", "windows", "arm64"];

const NO_WINE = "the tests under Wine need Debian";

const counts = { passed: 0, failed: 0 };

/** Runs one test, and reports and counts its result. */
async function test(name: string, run: () => Promise<void>): Promise<void> {
  const started = performance.now();
  try {
    await run();
    counts.passed++;
    print(`ok   ${name} (${Math.round((performance.now() - started) / 1000)} s)`);
  } catch (error) {
    fail(name, error);
  }
}

function fail(name: string, error: unknown): void {
  counts.failed++;
  print(`FAIL ${name}: ${errorMessage(error)}`);
}

async function testWindows(bundle: string, isNamed: boolean): Promise<void> {
  const mirror = await debianMirror();
  if (mirror === undefined && isNamed) throw new Error(NO_WINE);
  if (mirror === undefined) return print(`not run: ${NO_WINE}`);
  await using wine = await Wine.create(mirror);
  await installOnWindows(wine, bundle);
  await test("windows: the smoke test", () => smokeOnWindows(wine));
  await test("windows: printed commands work in PowerShell", () => pasteWindowsCommands(wine));
}

async function main(named: readonly string[]): Promise<void> {
  const unknown = named.find((name) => !PLATFORMS.includes(name));
  if (unknown !== undefined) {
    throw new Error(`unknown platform ${unknown}; use one of ${PLATFORMS.join(", ")}`);
  }
  const chosen = named.length > 0 ? named : PLATFORMS;
  await using folder = await TempFolder.create();
  const bundle = await bundleInto(folder.at("bundle"));

  if (chosen.includes("powershell")) {
    await test("powershell: every quoted word arrives unchanged", checkPowerShellQuoting);
    await test("powershell: the examples in the help mean what they do in sh", checkHelpExamples);
  }
  if (chosen.includes("windows")) {
    await testWindows(bundle, named.length > 0).catch((error) => fail("windows: set-up", error));
  }
  if (chosen.includes("arm64")) await test("arm64: the smoke test", () => smokeOnArm64(bundle));
  print(`${counts.passed} passed, ${counts.failed} failed`);
}

await runScript(() => main(Deno.args));
// The smoke test's clients leave timers behind.
Deno.exit(counts.failed > 0 ? 1 : 0);
