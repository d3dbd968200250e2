/**
 * The size of a test run: quick by default, full with `TEST_FULL=1` (`deno task test:full`).
 *
 * @module
 */
import { crc32 } from "node:zlib";
import { SEED } from "./seed.ts";

/** Whether this is a full run. */
export const FULL = Deno.env.get("TEST_FULL") === "1";

/** Whether only the tests of {@link fullTest} run, at the quick size (`deno task test:slow`). */
export const ONLY_SLOW = Deno.env.get("TEST_ONLY_SLOW") === "1";

/** A quick run divides counts and sizes by this. */
const DIVISOR = 20;

/** Returns `full` in a full run. A quick run takes `quick`, by default a fraction of `full`. */
export function scaled(full: number, quick: number = Math.ceil(full / DIVISOR)): number {
  return FULL ? full : quick;
}

/** Returns fast-check parameters. A quick run tries fewer cases. */
export function runs(full: number): { readonly numRuns: number } {
  return { numRuns: FULL ? full : Math.max(scaled(full), 3) };
}

/** Whether a sweep includes the case with this index. A quick run takes an even sample. */
export function isSampled(index: number): boolean {
  // The stride is odd, so it does not fall into step with bit positions or alternating calls.
  return FULL || index % (DIVISOR - 1) === 0;
}

/** Returns a test's variants, such as its clients. A quick run takes one, by name and seed. */
export function variantsOf<T>(name: string, all: readonly T[]): readonly T[] {
  return FULL ? all : [all[(crc32(name) + SEED) % all.length]!];
}

/**
 * Defines a test that the quick run leaves out, because it is slow at any size
 * or needs a program such as OpenSSL.
 */
export const fullTest: (name: string, fn: Deno.TestDefinition["fn"]) => void = FULL || ONLY_SLOW
  ? Deno.test
  : () => {};
