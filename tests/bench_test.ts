import { existsSync } from "node:fs";
import { assertAlmostEquals, assertEquals, assertThrows } from "@std/assert";
import { exponent, spreadsOf } from "../bench/figures.ts";
import { withTables } from "../bench/report.ts";
import { checkTarget, committedRatios, compare } from "../bench/verdicts.ts";
import { PINNACE, WORKLOADS } from "../bench/workloads.ts";
import { waitForEvent } from "../bench/programs.ts";
import { Process } from "./interop/lib/process.ts";
import { until } from "./net/sockets.ts";

const read = (path: string) => Deno.readTextFileSync(new URL(path, import.meta.url));

const verdictOf = (file: number) =>
  checkTarget({ figure: "file", most: 0.5, of: ["istiod", "floor"] }, {
    [PINNACE]: spreadsOf([{ file: 1 }, { file }, { file: 900 }]),
    istiod: spreadsOf([{ publish: 400 }]),
    floor: spreadsOf([{ publish: 100 }]),
  });

Deno.test("bench: compares the Pinnace median with the best alternative", () => {
  assertEquals(verdictOf(50).best, { rival: "floor", theirs: 100, ratio: 0.5 });
  assertEquals([verdictOf(50).met, verdictOf(51).met], [true, false]);
});

Deno.test("bench: the check fails if a ratio regresses by over 50% in every run", () => {
  const passes = (...tries: number[]) =>
    compare([verdictOf(20)], tries.map((one) => [verdictOf(one)]))[0]!.ok;
  assertEquals([passes(29), passes(31, 29), passes(31, 40), passes()], [true, true, false, false]);
});

Deno.test("bench: the fitted exponent distinguishes linear from quadratic", () => {
  assertAlmostEquals(exponent([[1, 3], [10, 30], [100, 300]]), 1);
  assertAlmostEquals(exponent([[1, 3], [10, 300]]), 2);
});

Deno.test("bench: every workload has a committed result, and docs/performance.md matches", () => {
  const [results, page] = [
    JSON.parse(read("../bench/results.json")),
    read("../docs/performance.md"),
  ];
  assertEquals(Object.keys(results), Object.keys(WORKLOADS));
  const bare = (text: string) => text.replace(/[\s-]+/g, " ");
  assertEquals(bare(withTables(page, results)), bare(page));
});

Deno.test("bench: the check rejects a workload without a ratio", () => {
  const verdicts = [{ figure: "file", most: 1, ours: 1, met: true }] as const;
  for (const result of [undefined, { machine: "", measured: {}, verdicts }]) {
    assertThrows(() => committedRatios("file", result), Error, "no ratio for file");
  }
});

Deno.test(
  "bench: a signal cleans up child processes and the temporary folder",
  { ignore: Deno.build.os !== "linux" },
  async () => {
    const folder = await Deno.makeTempDir();
    const code = `
    import { tidyAtSignals } from "${import.meta.resolve("../bench/programs.ts")}";
    import { Process } from "${import.meta.resolve("./interop/lib/process.ts")}";
    tidyAtSignals("${folder}");
    const { pid } = Process.start({ name: "server", command: "sleep", args: ["60"] });
    console.log(JSON.stringify({ event: "ready", pid }));`;
    await using bench = Process.start({
      name: "bench",
      command: Deno.execPath(),
      args: ["eval", code],
    });
    await waitForEvent(bench, "ready");
    bench.signal("SIGTERM");
    await bench.end();
    const look = new Deno.Command("readlink", { args: [`/proc/${bench.objects[0]!.pid}/exe`] });
    await until(() => !look.outputSync().success, "the server has exited");
    assertEquals(existsSync(folder), false);
  },
);
