import { assertEquals, assertMatch } from "@std/assert";
import { fullTest } from "../scale.ts";
import { stub } from "../stub.ts";
import { runJobs } from "./jobs.ts";
import { durationsByFile } from "./report.ts";

Deno.test("runner: a file's time is that of its tests, without counting steps twice", () => {
  const xml = [["a", "x.ts", 2], ["a &gt; step", "x.ts", 1], ["1 &gt; 0", "x.ts", 4], [
    "b",
    "y.ts",
    8,
  ]]
    .map(([name, file, time]) => `<testcase name="${name}" classname="${file}" time="${time}">`);
  assertEquals(durationsByFile(xml.join("\n")), [{ name: "x.ts", seconds: 6 }, {
    name: "y.ts",
    seconds: 8,
  }]);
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
    assertMatch(lines.join("\n"), /the reason\n.*\nFAIL fails: exit code 3/);
  },
);
