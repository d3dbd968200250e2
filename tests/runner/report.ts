/**
 * Prints where the time of a run went, and what the run left out.
 *
 * Usage: deno run --allow-read tests/runner/report.ts FILE, for a file of `deno test --junit-path`
 *
 * @module
 */

export interface Duration {
  readonly name: string;
  readonly seconds: number;
}

const SHOWN = 8;

const LEFT_OUT = "-- left out: ";

/** Writes a line to standard output. */
export function print(text: string): void {
  // deno-lint-ignore no-console -- the runners report on standard output
  console.log(text.trimEnd());
}

/** Says in a job's output that the job does not run a part of its tests. */
export function printLeftOut(what: string): void {
  print(`${LEFT_OUT}${what}`);
}

/** Returns the parts that a job's output names with {@link printLeftOut}, each once. */
export function leftOutIn(output: string): string[] {
  const lines = output.split("\n").filter((line) => line.startsWith(LEFT_OUT));
  return [...new Set(lines)].map((line) => line.slice(LEFT_OUT.length));
}

/** Prints the time and CPU time of every job, the longest first. `.ci/run` repeats these lines. */
export function printTimes(jobs: readonly (Duration & { readonly cpuSeconds: number })[]): void {
  const padded = (seconds: number): string => seconds.toFixed(0).padStart(4);
  for (const { name, seconds, cpuSeconds } of jobs.toSorted((a, b) => b.seconds - a.seconds)) {
    print(`time: ${padded(seconds)} s, CPU ${padded(cpuSeconds)} s  ${name}`);
  }
}

/** `.ci/run` repeats these lines in its summary. */
function printSlowest(durations: readonly Duration[]): void {
  const sorted = durations.toSorted((a, b) => b.seconds - a.seconds);
  for (const { name, seconds } of sorted.slice(0, SHOWN)) {
    print(`slowest: ${seconds.toFixed(0).padStart(4)} s  ${name}`);
  }
}

/** Sums the tests of each file in a JUnit report. Steps, named `TEST > STEP`, are part of a test. */
export function durationsByFile(xml: string): Duration[] {
  const tests = new Set<string>();
  const sums = new Map<string, number>();
  const cases = xml.matchAll(/<testcase name="([^"]*)" classname="([^"]*)" time="([\d.]+)"/g);
  for (const [, name = "", file = "", time] of cases) {
    const [parent = "", step] = name.split(" &gt; ");
    if (step !== undefined && tests.has(parent)) continue;
    tests.add(name);
    sums.set(file, (sums.get(file) ?? 0) + Number(time));
  }
  return [...sums].map(([name, seconds]) => ({ name, seconds }));
}

if (import.meta.main) printSlowest(durationsByFile(await Deno.readTextFile(Deno.args[0]!)));
