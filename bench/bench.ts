/**
 * `deno task bench`: runs Pinnace and the alternatives in turn under the same load. See
 * docs/performance.md for the method.
 *
 * @module
 */
import { cpus } from "node:os";
import { resolve } from "node:path";
import { Argument, Command, InvalidArgumentError, Option } from "commander";
import { bundle, ENTRY, V8_FLAGS } from "../scripts/compile.ts";
import { FIGURES, type Figures, rounded, spreadsOf } from "./figures.ts";
import { Ours, type Stage } from "./ours.ts";
import { buildPrograms, tidyAtSignals } from "./programs.ts";
import { growthTables, type Results, targetTable, withTables } from "./report.ts";
import { committedRatios, compare, judge, type Result } from "./verdicts.ts";
import { QUICK, US, type Work, WORKS } from "./works.ts";

const RESULTS = new URL("results.json", import.meta.url).pathname;
const PAGE = new URL("../docs/performance.md", import.meta.url).pathname;
const MACHINE = `${navigator.hardwareConcurrency} cores of ${cpus()[0]?.model.trim()}, ` +
  `Deno ${Deno.version.deno}`;

interface Flags {
  readonly quick?: boolean;
  readonly runs?: number;
  readonly alone?: boolean;
  readonly profile?: string;
  readonly bundle?: string;
}

const say = (line: string) => void Deno.stdout.writeSync(new TextEncoder().encode(`${line}\n`));

/**
 * Interleaves the runs of the contenders (A B A B) so that background noise affects them equally.
 */
async function measure(name: string, work: Work, stage: Stage, runs: number): Promise<Result> {
  const all = Object.entries(work.contenders).map(([who, run]) => ({
    who,
    run,
    got: [] as Figures[],
  }));
  for (let turn = 0; turn < runs; turn++) {
    for (const { who, run, got } of all) {
      got.push(await run(stage));
      const shown = Object.entries(got[turn]!).map(([key, value]) => `${key} ${rounded(value)}`);
      say(`${name}, ${who}: ${shown.join(", ")}`);
    }
  }
  const measured = Object.fromEntries(all.map(({ who, got }) => [who, spreadsOf(got)]));
  return { machine: MACHINE, measured, verdicts: work.targets.map((one) => judge(one, measured)) };
}

/** Returns false if a ratio is over 1.5 times the committed one, even after retries. */
async function gate(names: readonly string[], stage: Stage): Promise<boolean> {
  const committed: Results = JSON.parse(await Deno.readTextFile(RESULTS));
  const counts = { passed: 0, failed: 0 };
  for (const name of names) {
    // `file` includes the fixed `push.quiet` delay, so its ratio is worse on faster machines.
    const verdicts = committedRatios(name, committed[name]).filter(({ figure }) =>
      figure !== "file"
    );
    const run = async () => (await measure(name, WORKS[name]!, stage, 1)).verdicts;
    const tries = [await run()];
    if (compare(verdicts, tries).some(({ ok }) => !ok)) {
      say(`${name}: a ratio regressed by more than 50%; retrying with the best of three runs`);
      tries.push(await run(), await run(), await run());
    }
    for (const { figure, ratio, committed, ok } of compare(verdicts, tries)) {
      counts[ok ? "passed" : "failed"]++;
      say(
        `${ok ? "ok  " : "FAIL"} ${name}, ${FIGURES[figure][0]}: ${ratio}, committed ${committed}`,
      );
    }
  }
  say(`${counts.passed} passed, ${counts.failed} failed`);
  return counts.failed === 0;
}

/** Replaces a workload's result in results.json and docs/performance.md. */
async function record(name: string, result: Result): Promise<void> {
  const had: Results = { ...JSON.parse(await Deno.readTextFile(RESULTS)), [name]: result };
  const all = Object.fromEntries(
    Object.keys(WORKS).flatMap((one) => had[one] ? [[one, had[one]]] : []),
  );
  await Deno.writeTextFile(RESULTS, JSON.stringify(all));
  await Deno.writeTextFile(PAGE, withTables(await Deno.readTextFile(PAGE), all));
  await new Deno.Command(Deno.execPath(), { args: ["fmt", RESULTS, PAGE] }).output();
}

async function survey(names: readonly string[], stage: Stage, flags: Flags): Promise<void> {
  const results: Record<string, Result> = {};
  for (const name of names) {
    const whole = WORKS[name]!;
    const work = flags.alone
      ? { ...whole, contenders: { [US]: whole.contenders[US]! }, targets: [] }
      : whole;
    results[name] = await measure(name, work, stage, flags.runs ?? 5);
    if (Object.keys(flags).length === 0) await record(name, results[name]);
  }
  if (!flags.alone) say(`\n${targetTable(results)}\n\n${growthTables(results)}`);
}

async function main(names: readonly string[], flags: Flags): Promise<void> {
  await buildPrograms(!flags.quick && !flags.alone, say);
  await using cleanUp = new AsyncDisposableStack();
  const folder = await Deno.makeTempDir({ prefix: "pinnace-bench-" });
  cleanUp.defer(() => Deno.remove(folder, { recursive: true }));
  tidyAtSignals(folder);
  const bundled = resolve(flags.bundle ?? `${await bundleInto(`${folder}/bundle`)}/${ENTRY}`);
  const floor = `${await bundleInto(`${folder}/floor`, "bench/deno_floor.ts")}/deno_floor.js`;
  const profiling = flags.profile === undefined
    ? []
    : ["--cpu-prof", `--cpu-prof-dir=${flags.profile}`];
  const stage = { folder, program: [V8_FLAGS, ...profiling, bundled], floor: [V8_FLAGS, floor] };
  // Warm Deno's cache: the first start analyses the modules, which `deno compile` does in advance.
  await (await Ours.start(stage, { services: 1 }))[Symbol.asyncDispose]();
  if (!flags.quick) await survey(names.length > 0 ? names : Object.keys(WORKS), stage, flags);
  else if (!await gate(names.length > 0 ? names : QUICK, stage)) Deno.exitCode = 1;
}

async function bundleInto(folder: string, main?: string): Promise<string> {
  const { ok, output } = await bundle(folder, main);
  if (!ok) throw new Error(output);
  return folder;
}

function count(text: string): number {
  if (!/^[1-9]\d?$/.test(text)) throw new InvalidArgumentError("Expected an integer from 1 to 99.");
  return Number(text);
}

await new Command("deno task bench")
  .description("Without options, writes bench/results.json and the tables of docs/performance.md.")
  .addArgument(new Argument("[work...]", "default: all").choices(Object.keys(WORKS)))
  .addOption(
    new Option("--quick", "check a few ratios against the committed results").conflicts([
      "runs",
      "alone",
    ]),
  )
  .option("--runs <count>", "runs of each contender (default: 5)", count)
  .option("--alone", "run only Pinnace")
  .option("--profile <dir>", "write V8 CPU profiles of Pinnace to this directory")
  .option("--bundle <file>", "measure the bundle with this entry point, e.g. from another commit")
  .action(main)
  .parseAsync(Deno.args, { from: "user" });
