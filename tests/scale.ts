/**
 * The size of a test run: quick by default, full with `TEST_FULL=1` (`deno task test:full`).
 *
 * @module
 */
import { printLeftOut } from "./runner/report.ts";
import { chooseVariant, spreadOverRoutes, variantKey } from "./variant.ts";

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

/** Returns a test's variants, such as its clients. A quick run takes one, and names the others. */
export function variantsOf<T>(name: string, all: readonly T[]): readonly T[] {
  if (FULL) return all;
  const chosen = chooseVariant(name, all, variantKey());
  const label = (one: T): string => typeof one === "string" ? one : JSON.stringify(one);
  const others = all.filter((one) => one !== chosen).map(label);
  printLeftOut(`${others.join(", ")} for "${name}", which has ${label(chosen)}`);
  return [chosen];
}

/** Returns the scenarios to run on each route. A quick run takes each on one, and says so. */
export function scenariosByRoute<Route extends string>(
  name: string,
  all: ReadonlyMap<Route, readonly string[]>,
): ReadonlyMap<Route, readonly string[]> {
  if (FULL) return all;
  const chosen = spreadOverRoutes(name, all, variantKey());
  for (const [route, { length }] of all) {
    const others = length - (chosen.get(route)?.length ?? 0);
    if (others > 0) printLeftOut(`${others} scenarios of "${route}", which other routes have`);
  }
  return chosen;
}

/** Whether a part of an interop test runs. A quick run leaves it out, and names it. */
export function runsInFull(what: string): boolean {
  if (!FULL) printLeftOut(what);
  return FULL;
}

/** Returns the scenarios of an interop test in a full run. A quick run gets none, and names them. */
export function onlyInFull<T>(scenarios: Readonly<Record<string, T>>): Readonly<Record<string, T>> {
  const names = Object.keys(scenarios).map((name) => `"${name}"`);
  return runsInFull(names.join(", ")) ? scenarios : {};
}

/** The interop runner sets this variable. Unlike the unit tests, it has no second run of slow tests. */
const IS_JOB = Deno.env.has("TEST_RUN_ID");

/**
 * Defines a test that the quick run leaves out, because it is slow at any size
 * or needs a program such as OpenSSL.
 */
export const fullTest: (name: string, fn: Deno.TestDefinition["fn"]) => void = FULL || ONLY_SLOW
  ? Deno.test
  : (name) => {
    if (IS_JOB) printLeftOut(`"${name}"`);
  };
