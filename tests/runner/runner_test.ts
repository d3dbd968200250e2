import { assert, assertEquals, assertMatch, assertThrows } from "@std/assert";
import { globSync } from "node:fs";
import { timingIn } from "../interop/lib/timing.ts";
import { fullTest } from "../scale.ts";
import { ROOT } from "../source_files.ts";
import { stub } from "../stub.ts";
import { forEachAdmitted } from "./admission.ts";
import { runJobs } from "./jobs.ts";
import { durationsByFile } from "./report.ts";

Deno.test("runner: a file's time is that of its tests, without counting steps twice", () => {
  const xml = [
    ["a", "x.ts", 2],
    ["a &gt; step", "x.ts", 1],
    ["1 &gt; 0", "x.ts", 4],
    ["b", "y.ts", 8],
  ]
    .map(([name, file, time]) => `<testcase name="${name}" classname="${file}" time="${time}">`);
  assertEquals(durationsByFile(xml.join("\n")), [
    { name: "x.ts", seconds: 6 },
    { name: "y.ts", seconds: 8 },
  ]);
});

Deno.test("runner: a task that is not admitted holds up the later ones, and sees the earlier", async () => {
  const events = [];
  let refusals = 2;
  const mayStart = (item) => {
    events.push(`ask ${item}`);
    return Promise.resolve(item !== "b" || refusals-- === 0);
  };
  await forEachAdmitted(["a", "b", "c"], 3, mayStart, (item) => {
    events.push(`start ${item}`);
    return Promise.resolve();
  });
  assertEquals(events.join(), "ask a,start a,ask b,ask b,ask b,start b,ask c,start c");
});

Deno.test("runner: each interop file declares its timing, and there is no default", () => {
  const files = globSync("tests/interop/*_test.ts", { cwd: ROOT });
  assert(files.length > 0);
  for (const file of files) timingIn(Deno.readTextFileSync(`${ROOT}/${file}`), file);
  assertEquals(timingIn("// timing: heavy\r\n", "a_test.ts"), "heavy");
  for (const text of ["/** A test. */\n", "// timing: some\n", "\n// timing: none\n"]) {
    assertThrows(() => timingIn(text, "a_test.ts"), Error, "a_test.ts:1:1: the file does not say");
  }
});

fullTest(
  "runner: a job that fails or is killed is reported, and the others still run",
  async () => {
    const lines = [];
    using _ = stub(console, "log", (line) => lines.push(line));
    const scripts = {
      fails: "console.error('the reason'); Deno.exit(3)",
      killed: "Deno.kill(Deno.pid, 'SIGKILL')",
      passes: `(await import("${new URL("report.ts", import.meta.url)}")).printLeftOut("a case")`,
    };
    const jobs = Object.entries(scripts).map(([name, script]) => ({
      name,
      args: ["eval", script],
    }));
    const results = await runJobs(jobs, 1, new AbortController().signal);
    assertEquals(results.map(({ ok }) => ok), [false, false, true]);
    assertEquals(results.map(({ leftOut }) => leftOut), [[], [], ["a case"]]);
    assertEquals(results.filter(({ cpuSeconds }) => !Number.isFinite(cpuSeconds)), []);
    assertMatch(lines.join("\n"), /the reason\n.*\nFAIL fails: exit code 3/);
  },
);
