import { existsSync } from "node:fs";
import { assert, assertAlmostEquals, assertEquals, assertThrows } from "@std/assert";
import { growthChart } from "../bench/chart.ts";
import { exponent, type Figure, spreadsOf } from "../bench/figures.ts";
import { PAGES, withTables } from "../bench/pages.ts";
import { checkTarget, committedVerdicts, compare } from "../bench/verdicts.ts";
import { PINNACE, type Target, WORKLOADS } from "../bench/workloads.ts";
import { PinnaceServer } from "../bench/pinnace_server.ts";
import { waitForEvent } from "../bench/programs.ts";
import { bundle, ENTRY } from "../scripts/compile.ts";
import { Process } from "./interop/lib/process.ts";
import { until } from "./core/net/sockets.ts";
import { TempFolder } from "./core/net/tls/certificates.ts";
import { fullTest } from "./scale.ts";

const read = (path: string) => Deno.readTextFileSync(new URL(path, import.meta.url));

const verdictOf = (file: number) =>
  checkTarget(
    { figure: "file", most: 0.5, of: ["istiod", "floor"] },
    {
      [PINNACE]: spreadsOf([{ file: 1 }, { file }, { file: 900 }]),
      istiod: spreadsOf([{ publish: 400 }]),
      floor: spreadsOf([{ publish: 100 }]),
    },
  );

Deno.test("bench: compares the Pinnace median with the best alternative", () => {
  assertEquals(verdictOf(50).best, { rival: "floor", theirs: 100, ratio: 0.5 });
  assertEquals([verdictOf(50).met, verdictOf(51).met], [true, false]);
});

Deno.test("bench: a target can have a margin, or apply to every run", () => {
  const isMet = (target: Target, ...runs: number[]) =>
    checkTarget(target, {
      [PINNACE]: spreadsOf(runs.map((powerLoss) => ({ powerLoss }))),
      HAProxy: spreadsOf([{ powerLoss: 30 }]),
    }).met;
  const margin: Target = { figure: "powerLoss", most: 1, of: ["HAProxy"], plus: 50 };
  assertEquals([isMet(margin, 80), isMet(margin, 81)], [true, false]);
  const everyRun: Target = { figure: "powerLoss", most: 60, inEveryRun: true };
  assertEquals([isMet(everyRun, 1, 2, 60), isMet(everyRun, 1, 2, 61)], [true, false]);
});

Deno.test("bench: the check fails if the median regresses by over 50%, whatever the best run", () => {
  // Each verdict also has a run of 1 ms and a run of 900 ms.
  const passes = (...medians: number[]) => compare([verdictOf(20)], medians.map(verdictOf))[0]!.ok;
  assertEquals([passes(29), passes(31), passes()], [true, false, false]);
});

Deno.test("bench: the check allows noise in memory and in an edit's time, but no extra write", () => {
  const passes = (target: Target, committed: number, measured: number) => {
    const [before, now] = [committed, measured].map((value) =>
      checkTarget(target, {
        [PINNACE]: spreadsOf([{ [target.figure]: value }]),
        kubectl: spreadsOf([{ edit: 1000 }]),
      })
    );
    return compare([before!], [now!])[0]!.ok;
  };
  const cases: readonly [Figure, committed: number, good: number, bad: number][] = [
    ["writes", 1, 1, 2],
    ["rewrites", 0, 0, 1],
    ["added", 10, 37, 38],
    ["edit", 40, 149, 151],
  ];
  for (const [figure, committed, good, bad] of cases) {
    const target = WORKLOADS["kubernetes"]!.targets.find((one) => one.figure === figure)!;
    assertEquals([good, bad].map((one) => passes(target, committed, one)), [true, false], figure);
  }
});

Deno.test("bench: the fitted exponent distinguishes linear from quadratic", () => {
  assertAlmostEquals(exponent([[1, 3], [10, 30], [100, 300]]), 1);
  assertAlmostEquals(exponent([[1, 3], [10, 300]]), 2);
});

Deno.test("bench: every workload has a committed result, and the pages match", () => {
  const results = JSON.parse(read("../bench/results.json"));
  assertEquals(Object.keys(results), Object.keys(WORKLOADS));
  const bare = (text: string) => text.replace(/[\s-]+/g, " ");
  for (const page of Object.keys(PAGES)) {
    const text = read(`../${page}`);
    assertEquals(bare(withTables(page, text, results)), bare(text));
  }
  assertEquals(growthChart(results), read("../docs/reference/performance.svg"));
});

Deno.test("bench: a new result stands on exactly one page, and a lost marker is an error", () => {
  const results = JSON.parse(read("../bench/results.json"));
  for (const [name, figure, value] of [["edit", "acked", 987654], ["stop", "stop", 876543]]) {
    results[name].measured[PINNACE][figure].median = value;
    results[name].verdicts.find((one) => one.figure === figure).ours = value;
  }
  const pages = Object.keys(PAGES);
  const pagesWith = (text: string) =>
    pages.filter((page) => withTables(page, read(`../${page}`), results).includes(text));
  assertEquals(pagesWith("987654"), ["docs/reference/performance.md"]);
  assertEquals(pagesWith("876543"), ["docs/contributing/benchmarks.md"]);
  for (const page of pages) {
    assertThrows(() => withTables(page, "", results), Error, `${page} lacks the markers`);
  }
});

Deno.test("bench: a figure without a result shows as such, and gets no ratio", () => {
  const page = "docs/reference/performance.md";
  const results = JSON.parse(read("../bench/results.json"));
  const row = () =>
    /\| one edit → stored \|(.*?)\|(.*?)\|(.*?)\|/.exec(
      withTables(page, read(`../${page}`), results),
    )!.slice(1).map((cell) => cell.trim());
  results.kubernetes.measured[PINNACE].edit.median = 50;
  results.kubernetes.measured.kubectl.edit.median = 200;
  assertEquals(row(), ["50 ms", "200 ms, kubectl", "0.25"]);
  delete results.kubernetes.measured[PINNACE].edit;
  assertEquals(row(), ["not recorded", "200 ms, kubectl", ""]);
});

Deno.test("bench: the check rejects a workload without a ratio", () => {
  const verdicts = [{ figure: "file", most: 1, ours: 1, met: true }] as const;
  for (const result of [undefined, { machine: "", measured: {}, verdicts }]) {
    assertThrows(() => committedVerdicts("file", result), Error, "no ratio for file");
  }
});

Deno.test("bench: the check takes a figure that a run derives from its own baseline", () => {
  const verdicts = [{ figure: "joined", most: 100, ours: 20, met: true }] as const;
  assertEquals(committedVerdicts("consul", { machine: "", measured: {}, verdicts }), verdicts);
  const passes = (ours: number) => compare(verdicts, [{ ...verdicts[0], ours }])[0]!.ok;
  assertEquals([passes(150), passes(151)], [true, false]);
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

fullTest(
  "bench: the bundle runs no code of the Kubernetes sink, health checks or registries unless they are configured",
  async () => {
    await using folder = await TempFolder.create();
    const built = await bundle(folder.at("bundle"));
    assert(built.ok, built.output);
    // The bundler puts a comment before each module. The excepted files only declare config keys or detect their use.
    const comment =
      /^\/\/ (lib\/(?:kubernetes\/(?:sink|api)|app\/health|sources\/registries\/\w+)\/(?!(?:mod|keys|config|servers|host_template|mistakes|check_marker)\.ts)\S+)$/gm;
    for (const { name } of Deno.readDirSync(folder.at("bundle"))) {
      const path = folder.at(`bundle/${name}`);
      const traced = Deno.readTextFileSync(path).replace(comment, 'console.error("evaluated $1");');
      Deno.writeTextFileSync(path, traced);
    }
    const context = { folder: folder.path, program: [folder.at(`bundle/${ENTRY}`)], floor: [] };
    const evaluated = ({ process }: PinnaceServer) =>
      process.text.filter((line) => line.startsWith("evaluated "));

    await using without = await PinnaceServer.start(context, { services: 1 });
    await without.change().publishedAt();
    await (await fetch(`${without.admin}/api/v1/status`)).text();
    await without.process[Symbol.asyncDispose]();
    assertEquals(evaluated(without), []);

    const sinks = [{
      name: "cluster",
      kubernetes: { kubeconfig: await folder.write("kubeconfig", "{}") },
    }];
    await using control = new PinnaceServer(context, { services: 1, settings: { sinks } });
    await control.launch().expect("the sink is loaded", () => evaluated(control).length > 0);
  },
);
