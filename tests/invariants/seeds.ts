// deno-lint-ignore-file no-console
/**
 * Runs many seeds, or replays one case.
 *
 * ```sh
 * deno run -A tests/invariants/seeds.ts --first 1 --count 2000
 * deno run -A tests/invariants/seeds.ts --seeds 17,42 --trace
 * deno run -A tests/invariants/seeds.ts --case FILE --trace
 * ```
 *
 * `--case` reads a case as a failure prints it. `--checks` and `--routes` are regular expressions,
 * such as `working|fresh` and `replica merging`. `--shrink` is the number of failures that are shrunk
 * and printed for each check and route.
 *
 * @module
 */
import { parseArgs } from "node:util";
import { load } from "js-yaml";
import type { Case } from "./events.ts";
import { randomCase } from "./random_case.ts";
import { runCase, type RunOptions } from "./run_case.ts";
import { describeFailure, shrink } from "./shrink.ts";

const { values: flags } = parseArgs({
  options: {
    first: { type: "string", default: "1" },
    count: { type: "string", default: "1" },
    seeds: { type: "string" },
    case: { type: "string" },
    checks: { type: "string", default: "" },
    routes: { type: "string", default: "" },
    shrink: { type: "string", default: "1" },
    trace: { type: "boolean", default: false },
  },
});

/** The seeds of each failed check and route. */
const failures = new Map<string, string[]>();
/** The seeds in which each exception was used. */
const exceptions = new Map<string, Set<string>>();
let count = 0;

function* cases(): Generator<[string, Case]> {
  if (flags.case !== undefined) {
    // The closing line of a printed case is not indented, as YAML would want it.
    const text = Deno.readTextFileSync(flags.case).replaceAll("\n", " ");
    return yield [flags.case, load(text) as Case];
  }
  const range = Array.from({ length: Number(flags.count) }, (_, at) => Number(flags.first) + at);
  for (const seed of flags.seeds?.split(",").map(Number) ?? range) {
    yield [`${seed}`, randomCase(seed)];
  }
}

async function run(seed: string, one: Case, route: string): Promise<void> {
  const options: RunOptions = {
    checks: new RegExp(flags.checks),
    ...(flags.trace && { trace: console.log }),
    onException({ sentence }) {
      exceptions.set(sentence, (exceptions.get(sentence) ?? new Set<string>()).add(seed));
    },
  };
  const failure = await runCase(one, options);
  if (failure === undefined) return;
  const earlier = note(`${failure.check}, ${route}`, seed);
  if (earlier >= Number(flags.shrink)) {
    return console.log(`seed ${seed}: ${failure.check}, ${route}`);
  }
  const found = { failed: one, failure };
  console.log(`\nseed ${seed}: ${describeFailure(flags.trace ? found : await shrink(found))}`);
}

/** Returns the number of earlier failures of that kind. */
function note(kind: string, seed: string): number {
  const earlier = failures.get(kind) ?? [];
  failures.set(kind, [...earlier, seed]);
  return earlier.length;
}

for (const [seed, one] of cases()) {
  const route = `${one.route}${one.merges ? " merging" : ""}`;
  if (!new RegExp(flags.routes).test(route)) continue;
  count++;
  await run(seed, one, route).catch((error) => {
    note(`an error, ${route}`, seed);
    console.log(`\nseed ${seed}: ${error.stack}`);
  });
}

console.log(`\n${[...failures.values()].flat().length} of ${count} cases failed`);
for (const [kind, seeds] of [...failures].sort()) {
  console.log(`${String(seeds.length).padStart(5)}  ${kind}: ${seeds.slice(0, 8).join(" ")}`);
}
for (const [sentence, { size }] of exceptions) console.log(`${size} excused by: ${sentence}`);
Deno.exit(failures.size > 0 ? 1 : 0);
