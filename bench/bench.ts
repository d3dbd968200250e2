/**
 * `deno task bench`: runs Pinnace and the alternatives in turn under the same load. See
 * docs/contributing/benchmarks.md for the method.
 *
 * @module
 */
import { resolve } from "node:path";
import { Argument, Command, InvalidArgumentError, Option } from "commander";
import { fileURLToPath } from "node:url";
import { V8_FLAGS } from "../packaging/runtime_flags.js";
import { ENTRY } from "../scripts/compile.ts";
import { bundleInto } from "../tests/runner/bundle.ts";
import { growthChart } from "./chart.ts";
import { FIGURES, SIZE_FIGURES } from "./figures.ts";
import { describeMachine } from "./machine.ts";
import { measureApart, type Task } from "./measure.ts";
import { PAGES, withTables } from "./pages.ts";
import { PinnaceServer } from "./pinnace_server.ts";
import { print, tidyAtSignals } from "./programs.ts";
import { fullReport, type Results } from "./report.ts";
import { committedVerdicts, compare, type Result } from "./verdicts.ts";
import { QUICK, SIZES, WORKLOADS } from "./workloads.ts";

const ROOT = fileURLToPath(new URL("..", import.meta.url));
const RESULTS = fileURLToPath(new URL("results.json", import.meta.url));
const CHART = fileURLToPath(new URL("../docs/reference/performance.svg", import.meta.url));

const QUICK_RUNS = 3;

interface Flags {
  readonly quick?: boolean;
  readonly sizes?: boolean;
  readonly report?: boolean;
  readonly resume?: boolean;
  readonly runs?: number;
  readonly alone?: boolean;
  readonly profile?: string;
  readonly bundle?: string;
}

/** The bundle, folder and machine that all workloads of one invocation share. */
type Setup = Pick<Task, "context" | "machine">;

function readResults(): Results {
  return JSON.parse(Deno.readTextFileSync(RESULTS));
}

/** Measures a workload, and prints how long that took. Returns undefined if it failed. */
async function measure(task: Task): Promise<Result | undefined> {
  const from = performance.now();
  const result = await measureApart(task);
  const seconds = Math.round((performance.now() - from) / 1000);
  print(`${task.name} ${result === undefined ? "FAILED after" : "took"} ${seconds} s`);
  return result;
}

/** Returns false if a workload fails, or the median of a figure is over 1.5 times the committed one. */
async function checkRegressions(
  names: readonly string[],
  setup: Setup,
  { sizes }: Flags,
): Promise<boolean> {
  const committed = readResults();
  const counts = { passed: 0, failed: 0 };
  const form = sizes ? { only: "sizes", runs: 1 } as const : { runs: QUICK_RUNS };
  for (const name of names) {
    // `file` includes saving the snapshot, so its ratio depends on the disk.
    const verdicts = committedVerdicts(name, committed[name]).filter(({ figure }) =>
      sizes ? SIZE_FIGURES.has(figure) : figure !== "file"
    );
    const measured = await measure({ name, ...setup, ...form });
    if (measured === undefined) {
      counts.failed++;
      continue;
    }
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
  const merged: Results = { ...readResults(), [name]: result };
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

/** Returns false if a workload fails. The others are still measured and recorded. */
async function runWorkloads(
  names: readonly string[],
  setup: Setup,
  flags: Flags,
): Promise<boolean> {
  const isRecording = Object.keys(flags).every((flag) => flag === "resume");
  const only = flags.alone ? "pinnace" : undefined;
  const results: Record<string, Result> = {};
  for (const name of names) {
    const result = await measure({ name, ...setup, only, runs: flags.runs });
    if (result === undefined) continue;
    results[name] = result;
    if (isRecording) await record(name, result);
  }
  if (!flags.alone) print(`\n${fullReport(results)}`);
  const failed = names.filter((name) => !(name in results));
  if (failed.length > 0) print(`\nfailed: ${failed.join(" ")}`);
  return failed.length === 0;
}

function defaultWorkloads({ quick, sizes }: Flags): readonly string[] {
  if (!quick) return Object.keys(WORKLOADS);
  return sizes ? SIZES : QUICK;
}

async function main(chosen: readonly string[], flags: Flags): Promise<void> {
  const wanted = chosen.length > 0 ? chosen : defaultWorkloads(flags);
  const committed = readResults();
  if (flags.report) {
    return print(fullReport(Object.fromEntries(wanted.map((name) => [name, committed[name]!]))));
  }
  // The bundle is built now, so later changes of the checkout are not measured.
  const machine = describeMachine();
  const names = wanted.filter((name) => !flags.resume || committed[name]?.machine !== machine);
  if (names.length === 0) return print(`every workload has a result for ${machine}`);
  await using cleanUp = new AsyncDisposableStack();
  const folder = await Deno.makeTempDir({ prefix: "pinnace-bench-" });
  cleanUp.defer(() => Deno.remove(folder, { recursive: true }));
  tidyAtSignals(folder);
  const bundled = resolve(flags.bundle ?? `${await bundleInto(`${folder}/bundle`)}/${ENTRY}`);
  const floor = `${await bundleInto(`${folder}/floor`, "bench/deno_floor.ts")}/deno_floor.js`;
  const profiling = flags.profile === undefined
    ? []
    : ["--cpu-prof", `--cpu-prof-dir=${flags.profile}`];
  const context = { folder, program: [V8_FLAGS, ...profiling, bundled], floor: [V8_FLAGS, floor] };
  // Warm Deno's cache: the first start analyses the modules, which `deno compile` does in advance.
  await (await PinnaceServer.start(context, { services: 1 }))[Symbol.asyncDispose]();
  const run = flags.quick ? checkRegressions : runWorkloads;
  if (!await run(names, { context, machine }, flags)) Deno.exitCode = 1;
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
    new Option(
      "--sizes",
      "like --quick, but fewer workloads, one run, and only bytes, memory and writes",
    ).implies({
      quick: true,
    }),
  )
  .option(
    "--runs <count>",
    "runs of each contender (default: 5, or fewer for slow workloads)",
    count,
  )
  .addOption(
    new Option("--resume", "record only the workloads without a result for this commit and machine")
      .conflicts(["quick", "sizes", "runs", "alone", "profile", "bundle"]),
  )
  .option("--report", "print every committed figure, and measure nothing")
  .option("--alone", "run only Pinnace")
  .option("--profile <dir>", "write V8 CPU profiles of Pinnace to this directory")
  .option("--bundle <file>", "measure the bundle with this entry point, e.g. from another commit")
  .action(main)
  .parseAsync(Deno.args, { from: "user" });
