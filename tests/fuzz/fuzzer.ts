/**
 * The fuzzing harness. Each case has its own seed, so a failure can be reproduced on its own.
 * Failing cases are shrunk.
 *
 * @module
 */
import { Chance } from "../interop/validation/chance.ts";

export interface RunOptions {
  readonly seed: number;
  /** The number of cases. */
  readonly count: number;
  /** Runs only the case with this number. */
  readonly only?: number;
  /** Called after each case with the number of cases so far. */
  readonly progress?: (cases: number) => void;
}

/** The result of a run. */
export interface Outcome {
  readonly cases: number;
  /** The number of cases per outcome category, which shows what the run covered. */
  readonly tally: Readonly<Record<string, number>>;
  /** Reports of the failing cases, at most {@link MAX_FAILURES}. */
  readonly failures: readonly string[];
}

/** Generates cases and checks invariants on them. */
export interface Fuzzer {
  readonly name: string;
  /** The number of cases in a long run. */
  readonly count: number;
  run(options: RunOptions): Promise<Outcome>;
}

/** A fuzzer whose cases are values that can be generated, checked and shrunk. */
export interface CaseFuzzer<Case> {
  readonly name: string;
  readonly count: number;
  make(chance: Chance): Case;
  /** Throws on a violation. Otherwise returns the outcome category for the tally. */
  check(one: Case): string | Promise<string>;
  /** Yields smaller cases, smallest first. */
  shrink(one: Case): Iterable<Case>;
  /** Formats the case so that it can be turned into a test. */
  show(one: Case): string;
  /** Called after the last case. */
  end?(): void | Promise<void>;
}

/** The number of failures that ends a run. */
export const MAX_FAILURES = 3;

/** Limits on shrinking one case, in checks and in milliseconds. */
const MAX_SHRINK_STEPS = 2000;
const MAX_SHRINK_TIME = 60_000;

/** Returns the random generator for one case of a run. */
export function chanceOf(seed: number, number: number): Chance {
  return new Chance((seed + Math.imul(number, 0x9e3779b1)) >>> 0);
}

/** Adapts a {@link CaseFuzzer} to a {@link Fuzzer}. */
export function byCases<Case>(fuzzer: CaseFuzzer<Case>): Fuzzer {
  return {
    name: fuzzer.name,
    count: fuzzer.count,
    async run({ seed, count, only, progress }) {
      const tally: Record<string, number> = {};
      const failures: string[] = [];
      const [from, to] = only === undefined ? [0, count] : [only, only + 1];
      let number = from;
      for (; number < to && failures.length < MAX_FAILURES; number++) {
        const one = fuzzer.make(chanceOf(seed, number));
        const checked = await checkOf(fuzzer, one);
        progress?.(number - from + 1);
        if (checked.ok) tally[checked.sort] = (tally[checked.sort] ?? 0) + 1;
        else {
          failures.push(
            await formatFailure(fuzzer, { seed, number, one, error: checked.error }),
          );
        }
      }
      await fuzzer.end?.();
      return { cases: number - from, tally, failures };
    },
  };
}

type Checked = { readonly ok: true; readonly sort: string } | {
  readonly ok: false;
  readonly error: unknown;
};

async function checkOf<Case>(fuzzer: CaseFuzzer<Case>, one: Case): Promise<Checked> {
  try {
    return { ok: true, sort: await fuzzer.check(one) };
  } catch (error) {
    return { ok: false, error };
  }
}

interface Failed<Case> {
  readonly seed: number;
  readonly number: number;
  readonly one: Case;
  readonly error: unknown;
}

async function formatFailure<Case>(
  fuzzer: CaseFuzzer<Case>,
  { seed, number, one, error }: Failed<Case>,
): Promise<string> {
  const smallest = await shrinkCase(fuzzer, one, error);
  return [
    `${fuzzer.name}: case ${number} of seed ${seed} failed`,
    `reproduce: deno task fuzz ${fuzzer.name} --seed ${seed} --case ${number}`,
    `smallest case: ${fuzzer.show(smallest.one)}`,
    stackOf(smallest.error),
  ].join("\n");
}

/** Shrinks greedily, taking the first smaller case that still fails at each step. */
async function shrinkCase<Case>(
  fuzzer: CaseFuzzer<Case>,
  one: Case,
  error: unknown,
): Promise<{ readonly one: Case; readonly error: unknown }> {
  let smallest = { one, error };
  const until = performance.now() + MAX_SHRINK_TIME;
  for (let left = MAX_SHRINK_STEPS, found = true; found && left > 0;) {
    found = false;
    for (const smaller of fuzzer.shrink(smallest.one)) {
      if (--left <= 0 || performance.now() > until) break;
      const checked = await checkOf(fuzzer, smaller);
      if (checked.ok) continue;
      smallest = { one: smaller, error: checked.error };
      found = true;
      break;
    }
  }
  return smallest;
}

function stackOf(error: unknown): string {
  return error instanceof Error ? error.stack ?? error.message : String(error);
}
