/**
 * `deno task bench`: runs Pinnace and the alternatives in turn under the same load. See
 * docs/contributing/benchmarks.md for the method.
 *
 * @module
 */
import { resolve } from "node:path";
import { Argument, Command, InvalidArgumentError, Option } from "commander";
import { fileURLToPath } from "node:url";
import { ENTRY, V8_FLAGS } from "../scripts/compile.ts";
import { bundleInto } from "../tests/runner/bundle.ts";
import { growthChart } from "./chart.ts";
import { FIGURES, type Figures, rounded, SIZE_FIGURES, spreadsOf } from "./figures.ts";
import { startCluster } from "./kubernetes.ts";
import { describeMachine } from "./machine.ts";
import { PAGES, withTables } from "./pages.ts";
import { type BenchContext, PinnaceServer } from "./pinnace_server.ts";
import { buildPrograms, tidyAtSignals } from "./programs.ts";
import { fullReport, type Results } from "./report.ts";
import { checkTarget, committedVerdicts, compare, type Result } from "./verdicts.ts";
import { PINNACE, QUICK, type Workload, WORKLOADS } from "./workloads.ts";

const ROOT = fileURLToPath(new URL("..", import.meta.url));
const RESULTS = fileURLToPath(new URL("results.json", import.meta.url));
const CHART = fileURLToPath(new URL("../docs/performance.svg", import.meta.url));

const DEFAULT_RUNS = 5;
const QUICK_RUNS = 3;

interface Flags {
  readonly quick?: boolean;
  readonly sizes?: boolean;
  readonly report?: boolean;
  readonly runs?: number;
  readonly alone?: boolean;
  readonly profile?: string;
  readonly bundle?: string;
}

const print = (line: string) => void Deno.stdout.writeSync(new TextEncoder().encode(`${line}\n`));

/**
 * Interleaves the runs of the contenders (A B A B) so that background noise affects them equally.
 */
async function measure(
  name: string,
  workload: Workload,
  context: BenchContext,
  runs?: number,
): Promise<Result> {
  await using kube = workload.needsKube ? await startCluster(context) : undefined;
  const all = Object.entries(workload.contenders).map(([contender, run]) => ({
    who: contender,
    run,
    rounds: runs ?? workload.runs?.[contender] ?? DEFAULT_RUNS,
    got: [] as Figures[],
  }));
  for (let round = 0; all.some(({ rounds }) => round < rounds); round++) {
    for (const { who: contender, run, rounds, got: samples } of all) {
      if (round >= rounds) continue;
      samples.push(await run({ ...context, kube }));
      const shown = Object.entries(samples[round]!).map(([key, value]) =>
        `${key} ${rounded(value)}`
      );
      print(`${name}, ${contender}: ${shown.join(", ")}`);
    }
  }
  const measured = Object.fromEntries(
    all.map(({ who: contender, got: samples }) => [contender, spreadsOf(samples)]),
  );
  return {
    machine: describeMachine(),
    measured,
    verdicts: workload.targets.map((one) => checkTarget(one, measured)),
  };
}

/** Leaves out the contenders with which only times are compared. */
function withSizesOnly(workload: Workload): Workload {
  const targets = workload.targets.filter(({ figure }) => SIZE_FIGURES.has(figure));
  const needed = new Set([PINNACE, ...targets.flatMap(({ of = [] }) => of)]);
  const contenders = Object.entries(workload.contenders).filter(([name]) => needed.has(name));
  return { ...workload, targets, contenders: Object.fromEntries(contenders) };
}

/** Returns false if the median of a figure is over 1.5 times the committed one. */
async function checkRegressions(
  names: readonly string[],
  context: BenchContext,
  { sizes }: Flags,
): Promise<boolean> {
  const committed: Results = JSON.parse(await Deno.readTextFile(RESULTS));
  const counts = { passed: 0, failed: 0 };
  for (const name of names) {
    // `file` includes saving the snapshot, so its ratio depends on the disk.
    const verdicts = committedVerdicts(name, committed[name]).filter(({ figure }) =>
      sizes ? SIZE_FIGURES.has(figure) : figure !== "file"
    );
    const workload = sizes ? withSizesOnly(WORKLOADS[name]!) : WORKLOADS[name]!;
    const measured = await measure(name, workload, context, sizes ? 1 : QUICK_RUNS);
    for (const { figure, value, committed, ok } of compare(verdicts, measured.verdicts)) {
      counts[ok ? "passed" : "failed"]++;
      print(
        `${ok ? "ok  " : "FAIL"} ${name}, ${FIGURES[figure][0]}: ${value}, committed ${committed}`,
      );
    }
  }
  print(`${counts.passed} passed, ${counts.failed} failed`);
  return counts.failed === 0;
}

/** Replaces a workload's result in results.json, and in the tables and chart of the docs. */
async function record(name: string, result: Result): Promise<void> {
  const merged: Results = { ...JSON.parse(await Deno.readTextFile(RESULTS)), [name]: result };
  const all = Object.fromEntries(
    Object.keys(WORKLOADS).flatMap((one) => merged[one] ? [[one, merged[one]]] : []),
  );
  await Deno.writeTextFile(RESULTS, JSON.stringify(all));
  for (const page of Object.keys(PAGES)) {
    const path = resolve(ROOT, page);
    await Deno.writeTextFile(path, withTables(page, await Deno.readTextFile(path), all));
  }
  await Deno.writeTextFile(CHART, growthChart(all));
  const args = ["fmt", RESULTS, ...Object.keys(PAGES)];
  await new Deno.Command(Deno.execPath(), { args, cwd: ROOT }).output();
}

async function runWorkloads(
  names: readonly string[],
  context: BenchContext,
  flags: Flags,
): Promise<void> {
  const results: Record<string, Result> = {};
  for (const name of names) {
    const whole = WORKLOADS[name]!;
    const workload = flags.alone
      ? { ...whole, contenders: { [PINNACE]: whole.contenders[PINNACE]! }, targets: [] }
      : whole;
    results[name] = await measure(name, workload, context, flags.runs);
    if (Object.keys(flags).length === 0) await record(name, results[name]);
  }
  if (!flags.alone) print(`\n${fullReport(results)}`);
}

function defaultWorkloads({ quick, sizes }: Flags): readonly string[] {
  if (!quick) return Object.keys(WORKLOADS);
  const hasSize = (name: string) => withSizesOnly(WORKLOADS[name]!).targets.length > 0;
  return sizes ? QUICK.filter(hasSize) : QUICK;
}

async function main(chosen: readonly string[], flags: Flags): Promise<void> {
  const names = chosen.length > 0 ? chosen : defaultWorkloads(flags);
  if (flags.report) {
    const committed: Results = JSON.parse(await Deno.readTextFile(RESULTS));
    return print(fullReport(Object.fromEntries(names.map((name) => [name, committed[name]!]))));
  }
  const kube = names.some((name) => WORKLOADS[name]!.needsKube);
  const registries = new Set(names.flatMap((name) => WORKLOADS[name]!.needsRegistry ?? []));
  const envoy = names.some((name) => WORKLOADS[name]!.needsEnvoy);
  const all = !flags.quick && !flags.alone && names.some((name) => name !== "tunnel");
  await buildPrograms({ all, kube, envoy, registries }, print);
  await using cleanUp = new AsyncDisposableStack();
  const folder = await Deno.makeTempDir({ prefix: "pinnace-bench-" });
  cleanUp.defer(() => Deno.remove(folder, { recursive: true }));
  tidyAtSignals(folder);
  Deno.env.set("TMPDIR", folder); // so that a signal also removes the data of the Kubernetes API
  const bundled = resolve(flags.bundle ?? `${await bundleInto(`${folder}/bundle`)}/${ENTRY}`);
  const floor = `${await bundleInto(`${folder}/floor`, "bench/deno_floor.ts")}/deno_floor.js`;
  const profiling = flags.profile === undefined
    ? []
    : ["--cpu-prof", `--cpu-prof-dir=${flags.profile}`];
  const context = { folder, program: [V8_FLAGS, ...profiling, bundled], floor: [V8_FLAGS, floor] };
  // Warm Deno's cache: the first start analyses the modules, which `deno compile` does in advance.
  await (await PinnaceServer.start(context, { services: 1 }))[Symbol.asyncDispose]();
  if (!flags.quick) await runWorkloads(names, context, flags);
  else if (!await checkRegressions(names, context, flags)) Deno.exitCode = 1;
}

function count(text: string): number {
  if (!/^[1-9]\d?$/.test(text)) throw new InvalidArgumentError("Expected an integer from 1 to 99.");
  return Number(text);
}

await new Command("deno task bench")
  .description("Without options, writes bench/results.json and the tables in docs/.")
  .addArgument(new Argument("[work...]", "default: all").choices(Object.keys(WORKLOADS)))
  .addOption(
    new Option("--quick", "check a few ratios against the committed results").conflicts([
      "runs",
      "alone",
    ]),
  )
  .addOption(
    new Option("--sizes", "like --quick, but one run, and only bytes, memory and writes").implies({
      quick: true,
    }),
  )
  .option(
    "--runs <count>",
    "runs of each contender (default: 5, or fewer for slow workloads)",
    count,
  )
  .option("--report", "print every committed figure, and measure nothing")
  .option("--alone", "run only Pinnace")
  .option("--profile <dir>", "write V8 CPU profiles of Pinnace to this directory")
  .option("--bundle <file>", "measure the bundle with this entry point, e.g. from another commit")
  .action(main)
  .parseAsync(Deno.args, { from: "user" });
