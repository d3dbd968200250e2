/**
 * Measures CPU time, because wall-clock time depends on the load of the machine.
 *
 * @module
 */
import process from "node:process";

/** Returns the total CPU time of this process in milliseconds. */
export function cpuTime(): number {
  const { user, system } = process.cpuUsage();
  return (user + system) / 1000;
}
