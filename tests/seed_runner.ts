// deno-lint-ignore-file no-console
/**
 * The command line of a seeded suite's `seeds.ts`, which runs many seeds or replays one case.
 *
 * | Flag                 | Meaning                                                            |
 * | -------------------- | ------------------------------------------------------------------ |
 * | `--first`, `--count` | A range of seeds                                                   |
 * | `--seeds`            | A list of seeds, with commas                                       |
 * | `--case`             | A file with one case, as a failure prints it                       |
 * | `--checks`           | A regular expression for the checks to apply                       |
 * | `--routes`           | One for the routes to run. It matches from the start of a word     |
 * | `--shrink`           | The number of failures of each check and route that are shrunk     |
 * | `--trace`            | Prints each step, and shrinks nothing                              |
 *
 * @module
 */
import { parseArgs } from "node:util";
import { load } from "js-yaml";

export interface SeedOptions {
  readonly checks: RegExp;
  readonly trace?: (line: string) => void;
}

export interface SeedFailure {
  readonly check: string;
  readonly describe: () => string;
  /** Describes the smallest case that fails in the same way. */
  readonly shrink: () => Promise<string>;
}

export interface Suite<Case> {
  casesOf(seed: number): Iterable<Case>;
  routeOf(one: Case): string;
  /** `seed` is the name of the case in the output. */
  run(one: Case, options: SeedOptions, seed: string): Promise<SeedFailure | undefined>;
}

const FLAGS = {
  first: { type: "string", default: "1" },
  count: { type: "string", default: "1" },
  seeds: { type: "string" },
  case: { type: "string" },
  checks: { type: "string", default: "" },
  routes: { type: "string", default: "" },
  shrink: { type: "string", default: "1" },
  trace: { type: "boolean", default: false },
} as const;

type Flags = ReturnType<typeof parseArgs<{ options: typeof FLAGS }>>["values"];

/** Runs the cases that the process's arguments select, and returns the exit code. */
export async function runSeeds<Case>(suite: Suite<Case>): Promise<number> {
  const { values: flags } = parseArgs({ options: FLAGS });
  const options = { checks: new RegExp(flags.checks), ...(flags.trace && { trace: console.log }) };
  const routes = new RegExp(`\\b(?:${flags.routes})`);
  /** The seeds of each failed check and route. */
  const failures = new Map<string, string[]>();
  let count = 0;
  for (const [seed, one] of casesOf(suite, flags)) {
    const route = suite.routeOf(one);
    if (!routes.test(route)) continue;
    count++;
    const failure = await suite.run(one, options, seed).catch(failureOf);
    if (failure === undefined) continue;
    const kind = `${failure.check}, ${route}`;
    const isShrunk = failures.getOrInsert(kind, []).push(seed) <= Number(flags.shrink);
    if (flags.trace) console.log(`\nseed ${seed}: ${failure.describe()}`);
    else if (isShrunk) console.log(`\nseed ${seed}: ${await failure.shrink().catch(Deno.inspect)}`);
    else console.log(`seed ${seed}: ${kind}: ${failure.describe().split("\n", 1)[0]}`);
  }
  console.log(`\n${[...failures.values()].flat().length} of ${count} cases failed`);
  for (const [kind, seeds] of [...failures].sort()) {
    console.log(`${String(seeds.length).padStart(5)}  ${kind}: ${seeds.slice(0, 8).join(" ")}`);
  }
  return failures.size > 0 ? 1 : 0;
}

function* casesOf<Case>(suite: Suite<Case>, flags: Flags): Generator<[string, Case]> {
  if (flags.case !== undefined) {
    // The closing line of a printed case is not indented, as YAML would want it.
    const text = Deno.readTextFileSync(flags.case).replaceAll("\n", " ");
    return yield [flags.case, load(text) as Case];
  }
  const range = Array.from({ length: Number(flags.count) }, (_, at) => Number(flags.first) + at);
  for (const seed of flags.seeds?.split(",").map(Number) ?? range) {
    for (const one of suite.casesOf(seed)) yield [`${seed}`, one];
  }
}

function failureOf(error: unknown): SeedFailure {
  const describe = () => Deno.inspect(error);
  return { check: "an error", describe, shrink: () => Promise.resolve(describe()) };
}
