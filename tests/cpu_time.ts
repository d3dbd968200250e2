/**
 * Guards against slow algorithms. They compare two amounts of CPU time within one run, because any
 * fixed limit that catches a slow algorithm on a fast machine fails a good one on a slow machine.
 *
 * @module
 */
import { assert } from "@std/assert";
import process from "node:process";

/** The step in which the kernel counts CPU time, in milliseconds. */
export const RESOLUTION = 10;

/** The number of small inputs that are compared with one large input of the same total size. */
const PARTS = 100;

/** A linear algorithm takes up to three times as long on the large input, as it misses caches. */
const MAX_SLOWDOWN = 10;

/** Returns the milliseconds of CPU time that this thread has used. */
export function cpuTime(): number {
  const { user, system } = process.threadCpuUsage();
  return (user + system) / 1000;
}

/** Returns the milliseconds of CPU time that `work` takes, rounded up. */
export function cpuTimeOf(work: () => unknown): number {
  const start = cpuTime();
  work();
  return cpuTime() - start + RESOLUTION;
}

/** Fails if the cost of some work grows with the square of its size. `prepare` is not measured. */
export function assertLinearCost(size: number, prepare: (size: number) => () => unknown): void {
  const small = prepare(size / PARTS);
  const inParts = cpuTimeOf(() => {
    for (let part = 0; part < PARTS; part++) small();
  });
  const limit = MAX_SLOWDOWN * inParts;
  const large = prepare(size);
  let atOnce = cpuTimeOf(large);
  // A full garbage collection can fall into one run, whereas a slow algorithm is in both.
  if (atOnce >= limit) atOnce = cpuTimeOf(large);
  assert(atOnce < limit, `${size} took ${atOnce} ms at once, and ${inParts} ms in ${PARTS} parts`);
}
