/**
 * What the runners of the interop and chaos tests do before and after their jobs.
 *
 * @module
 */
import { interruptSignal } from "../../lib/app/cli/interrupt.ts";
import { bundleInto } from "./bundle.ts";
import { type Job, type JobResult, runJobs } from "./jobs.ts";
import { print, printTimes } from "./report.ts";

/** Jobs that may run beside each other, at most `width` at a time. */
export interface Group {
  readonly jobs: readonly Job[];
  readonly width: number;
}

/** Runs the phases in turn, and the groups of a phase side by side. Throws if a job fails. */
export async function runSuite(...phases: readonly (readonly Group[])[]): Promise<void> {
  using interrupt = interruptSignal();
  await using stack = new AsyncDisposableStack();
  const folder = await Deno.makeTempDir({ prefix: "pinnace-bundle-" });
  stack.defer(() => Deno.remove(folder, { recursive: true }));
  Deno.env.set("TEST_BUNDLE", await bundleInto(`${folder}/bundle`));

  const results: JobResult[] = [];
  for (const groups of phases) {
    const running = groups.map(({ jobs, width }) => runJobs(jobs, width, interrupt.signal));
    results.push(...(await Promise.all(running)).flat());
  }
  printTimes(results);
  for (const { name, leftOut } of results.toSorted((a, b) => a.name.localeCompare(b.name))) {
    for (const what of leftOut) print(`not run: in ${name}, ${what}`);
  }
  const failed = results.filter(({ ok }) => !ok).map(({ name }) => name);
  if (failed.length > 0) throw new Error(`these failed: ${failed.join(", ")}`);
}
