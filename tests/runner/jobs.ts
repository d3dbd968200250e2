/**
 * Runs test programs side by side, each in its own process and network namespace.
 *
 * @module
 */
import { cpus } from "node:os";
import { setTimeout as sleep } from "node:timers/promises";
import { forEachAdmitted } from "./admission.ts";
import { leftOutIn, print } from "./report.ts";

export interface Job {
  readonly name: string;
  /** The arguments of `deno`. */
  readonly args: readonly string[];
  /** Set if the job downloads packages, and so needs the machine's network. */
  readonly isOnline?: boolean;
  /** Set if the job starts only while there is idle CPU time, and yields the CPU to the others. */
  readonly isBackground?: boolean;
}

export interface JobResult {
  readonly name: string;
  readonly ok: boolean;
  readonly seconds: number;
  /** That of the job and of the processes that it has waited for. */
  readonly cpuSeconds: number;
  /** The variants and scenarios that the job says it did not run. */
  readonly leftOut: readonly string[];
}

/** With its own network, a job cannot meet the ports, addresses or stray connections of another. */
const OWN_NETWORK = ["unshare", "--net", "sh", "-c", 'ip link set lo up && exec "$@"', "sh"];

/** A fifth of the usual share. With less, a job could miss its deadlines while the CPU is busy. */
const LOW_PRIORITY = ["nice", "-n", "7"];

/** The share of the CPU time that must be idle for so many milliseconds before such a job starts. */
const SPARE = { share: 0.15, duration: 1000 };

/** Counts the jobs of all groups. */
let runningJobs = 0;

/** `timeout` signals the job's whole process group, at the limit and when it is signalled itself. */
const TIME_LIMIT = ["timeout", "--kill-after=10s", "1h"];
const TIMED_OUT = 124;

/** Writes the job's output to the file `$0`, and its user and system CPU time to standard error. */
const MEASURE = ["bash", "-c", 'TIMEFORMAT="%0U %0S"; time "$@" > "$0" 2>&1'];

/**
 * Starts the jobs in order, at most `width` at a time, and prints the output of each when it ends.
 * `signal` ends the running jobs and rejects the result.
 */
export async function runJobs(
  jobs: readonly Job[],
  width: number,
  signal: AbortSignal,
): Promise<JobResult[]> {
  const probe = new Deno.Command("sh", { args: ["-c", "unshare --net ip link set lo up"] });
  const canIsolate = (await probe.output()).success;
  if (!canIsolate && jobs.length > 1) {
    print("the jobs of a group take turns: namespaces need root and `ip`");
  }
  const results: JobResult[] = [];
  const mayStart = async ({ isBackground }: Job): Promise<boolean> =>
    !isBackground || runningJobs === 0 || await hasSpareCpu();
  await forEachAdmitted(jobs, canIsolate ? width : 1, mayStart, async (job) => {
    if (signal.aborted) return;
    runningJobs++;
    results.push(await runJob(job, canIsolate, signal).finally(() => runningJobs--));
  });
  signal.throwIfAborted();
  return results;
}

async function hasSpareCpu(): Promise<boolean> {
  const idleTime = (): number => cpus().reduce((sum, { times }) => sum + times.idle, 0);
  const before = idleTime();
  await sleep(SPARE.duration);
  return idleTime() - before >= SPARE.share * SPARE.duration * cpus().length;
}

async function runJob(
  { name, args, isOnline, isBackground }: Job,
  canIsolate: boolean,
  signal: AbortSignal,
): Promise<JobResult> {
  await using stack = new AsyncDisposableStack();
  // A file, because a process that outlives a failed test would keep a pipe open.
  const log = stack.adopt(await Deno.makeTempFile({ prefix: "pinnace-job-" }), Deno.remove);
  const network = canIsolate && !isOnline ? OWN_NETWORK : [];
  const [command, ...words] = [
    ...TIME_LIMIT,
    ...MEASURE,
    log,
    ...network,
    ...isBackground ? LOW_PRIORITY : [],
    Deno.execPath(),
    ...args,
  ];
  print(`-- ${name}: started`);
  const began = performance.now();
  const { code, stderr } = await new Deno.Command(command!, {
    args: words,
    env: { TEST_RUN_ID: String(Deno.pid), ...(isBackground && { TEST_BACKGROUND: "1" }) },
    stdin: "null",
    signal,
  }).output();
  const seconds = (performance.now() - began) / 1000;
  const [, user, system] = /^(\d+) (\d+)$/m.exec(new TextDecoder().decode(stderr)) ?? [];
  const cpuSeconds = Number(user) + Number(system);
  const output = await Deno.readTextFile(log);
  print(output);
  print(`-- ${name}: ${seconds.toFixed(0)} s, ${cpuSeconds} s of CPU time`);
  if (code !== 0) print(`FAIL ${name}: ${code === TIMED_OUT ? "timed out" : `exit code ${code}`}`);
  return { name, ok: code === 0, seconds, cpuSeconds, leftOut: leftOutIn(output) };
}
