/**
 * CPU time for tests that guard against a slow algorithm. Unlike elapsed time, it does not grow
 * while other tests or programs have the processor.
 *
 * @module
 */
import process from "node:process";

/** Returns the milliseconds of CPU time that this thread has used. */
export function cpuTime(): number {
  const { user, system } = process.threadCpuUsage();
  return (user + system) / 1000;
}
