/**
 * Measures one workload in a process of its own, so that its failure, its memory and its timers
 * affect no other. This file is also the program of that process.
 *
 * @module
 */
import { fileURLToPath } from "node:url";
import { deserialize, serialize } from "node:v8";
import { Process } from "../tests/interop/lib/process.ts";
import { type Figures, rounded, SIZE_FIGURES, spreadsOf } from "./figures.ts";
import { startCluster } from "./kubernetes.ts";
import type { BenchContext } from "./pinnace_server.ts";
import { buildPrograms, print, tidyAtSignals } from "./programs.ts";
import { checkTarget, type Result } from "./verdicts.ts";
import { PINNACE, type Workload, WORKLOADS } from "./workloads.ts";

const DEFAULT_RUNS = 5;

export interface Task {
  readonly name: string;
  readonly context: BenchContext;
  readonly machine: string;
  /** Leaves out the other contenders, or those with which only times are compared. */
  readonly only?: "pinnace" | "sizes" | undefined;
  /** The runs of each contender. Default: those of the workload. */
  readonly runs?: number | undefined;
}

/** Returns undefined if the workload failed. Its process has then printed the cause. */
export async function measureApart(task: Task): Promise<Result | undefined> {
  const args = ["run", "--allow-all", fileURLToPath(import.meta.url), JSON.stringify(task)];
  const child = new Deno.Command(Deno.execPath(), { args, stdin: "piped" }).spawn();
  const { success } = await child.status;
  await child.stdin.close();
  return success ? deserialize(await Deno.readFile(resultPath(task))) : undefined;
}

/** Returns the workload with only the contenders and targets that a task needs. */
function workloadOf({ name, only }: Pick<Task, "name" | "only">): Workload {
  const workload = WORKLOADS[name]!;
  if (only === undefined) return workload;
  const targets = workload.targets.filter(({ figure }) =>
    only === "sizes" && SIZE_FIGURES.has(figure)
  );
  const needed = new Set([PINNACE, ...targets.flatMap(({ of = [] }) => of)]);
  const contenders = Object.entries(workload.contenders).filter(([who]) => needed.has(who));
  return { ...workload, targets, contenders: Object.fromEntries(contenders) };
}

async function measure(task: Task): Promise<Result> {
  const { name, context, machine, runs } = task;
  const workload = workloadOf(task);
  const needs = {
    istiod: workload.needsIstiod === true || "istiod" in workload.contenders,
    java: "java-control-plane" in workload.contenders,
    kube: workload.needsKube === true,
    envoy: workload.needsEnvoy === true,
    registry: workload.needsRegistry,
  };
  if (!workload.needsNoPrograms) await buildPrograms(needs);
  await using kube = workload.needsKube ? await startCluster(context) : undefined;
  const samples = new Map<string, Figures[]>();
  for await (const [who, figures] of runsOf(workload, { ...context, kube }, runs)) {
    samples.set(who, [...samples.get(who) ?? [], figures]);
    const shown = Object.entries(figures).map(([key, value]) => `${key} ${rounded(value)}`);
    print(`${name}, ${who}: ${shown.join(", ")}`);
  }
  const measured = Object.fromEntries(Array.from(samples, ([who, all]) => [who, spreadsOf(all)]));
  return { machine, measured, verdicts: workload.targets.map((one) => checkTarget(one, measured)) };
}

/**
 * Interleaves the runs of the contenders (A B A B) so that background noise affects them equally.
 */
async function* runsOf(
  workload: Workload,
  context: BenchContext,
  runs: number | undefined,
): AsyncGenerator<readonly [who: string, figures: Figures]> {
  for (const run of await workload.together?.(context, runs ?? DEFAULT_RUNS) ?? []) {
    yield* Object.entries(run);
  }
  const all = Object.entries(workload.contenders).map(([who, run]) => ({
    who,
    run,
    rounds: runs ?? workload.runs?.[who] ?? DEFAULT_RUNS,
  }));
  for (let round = 0; all.some(({ rounds }) => round < rounds); round++) {
    for (const { who, run, rounds } of all) {
      if (round < rounds) yield [who, await run(context)];
    }
  }
}

/** The file is not JSON, which would turn a figure that is NaN into null. */
function resultPath({ context, name }: Task): string {
  return `${context.folder}/${name}.result`;
}

if (import.meta.main) {
  const task: Task = JSON.parse(Deno.args[0]!);
  tidyAtSignals(task.context.folder);
  // A signal then also removes the data of the Kubernetes API.
  Deno.env.set("TMPDIR", task.context.folder);
  // An uncaught error skips disposal.
  for (const event of ["error", "unhandledrejection"]) addEventListener(event, Process.killAll);
  // Standard input ends if the benchmark's main process does.
  void Deno.stdin.read(new Uint8Array(1)).then(() => Deno.kill(Deno.pid, "SIGTERM"));
  try {
    await Deno.writeFile(resultPath(task), serialize(await measure(task)));
  } finally {
    Process.killAll();
  }
  Deno.exit();
}
