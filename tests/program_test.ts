import { assertEquals, assertStringIncludes } from "@std/assert";
import { join } from "node:path";
import { step } from "./interop/lib/installs.ts";
import { fullTest } from "./scale.ts";
import { ROOT } from "./source_files.ts";

const SCRIPT = `
import * as program from "${import.meta.resolve("./program.ts")}";
const refusals = [];
for (const launch of [program.sourceLaunch, () => program.preloadedLaunch(new URL("file:///a"), {})]) {
  try { launch(); } catch (error) { refusals.push(error.message); }
}
console.log(JSON.stringify([program.processWords(), program.USES_PROCESSES, refusals]));`;

fullTest("TEST_EXECUTABLE: replaces the source, and fails a test that needs Deno", async () => {
  const command = ["TEST_EXECUTABLE=dist/pinnace", Deno.execPath(), "eval", SCRIPT];
  const [words, usesProcesses, refusals] = JSON.parse(await step(ROOT, "env", command));
  assertEquals([words, usesProcesses, refusals.length], [[join(ROOT, "dist/pinnace")], true, 2]);
  for (const refusal of refusals) assertStringIncludes(refusal, "cannot use TEST_EXECUTABLE");
});
