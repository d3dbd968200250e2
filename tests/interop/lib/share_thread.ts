/**
 * Runs as many tasks at once as this thread has time for. On an overloaded thread, each turn of the
 * event loop takes so long that instances in the test's process miss their deadlines.
 *
 * @module
 */
import { forEachAdmitted } from "../../runner/admission.ts";
import { pause } from "./wait.ts";

/** A probe is long enough to include the start of the previous task. Times are in milliseconds. */
const PROBE = { timers: 25, interval: 10, maxDuration: 500 };

/** Like `forEachConcurrently`, but a task starts only if timers are punctual or no other runs. */
export async function shareThread<T>(
  items: Iterable<T>,
  limit: number,
  task: (item: T) => Promise<void>,
): Promise<void> {
  let running = 0;
  const mayStart = async () => running === 0 || await hasSpareTime();
  await forEachAdmitted(items, limit, mayStart, async (item) => {
    running++;
    await task(item).finally(() => running--);
  });
}

async function hasSpareTime(): Promise<boolean> {
  const began = performance.now();
  for (let timer = 0; timer < PROBE.timers; timer++) await pause(PROBE.interval);
  return performance.now() - began <= PROBE.maxDuration;
}
