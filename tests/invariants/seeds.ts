// deno-lint-ignore-file no-console
/**
 * Runs many seeds, or replays one case. `../seed_runner.ts` explains the flags.
 *
 * ```sh
 * deno run -A tests/invariants/seeds.ts --first 1 --count 2000
 * deno run -A tests/invariants/seeds.ts --seeds 17,42 --checks 'working|fresh' --trace
 * deno run -A tests/invariants/seeds.ts --count 100 --routes 'replica merging'
 * ```
 *
 * @module
 */
import { runSeeds } from "../seed_runner.ts";
import type { Case } from "./events.ts";
import { randomCase } from "./random_case.ts";
import { runCase } from "./run_case.ts";
import { describeFailure, shrink } from "./shrink.ts";

/** The seeds in which each exception was used. */
const exceptions = new Map<string, Set<string>>();

const code = await runSeeds<Case>({
  casesOf: (seed) => [randomCase(seed)],
  routeOf: ({ route, merges }) => `${route}${merges ? " merging" : ""}`,
  async run(failed, options, seed) {
    const failure = await runCase(failed, {
      ...options,
      onException: ({ sentence }) => exceptions.getOrInsert(sentence, new Set()).add(seed),
    });
    return failure && {
      check: failure.check,
      describe: () => describeFailure({ failed, failure }),
      shrink: async () => describeFailure(await shrink({ failed, failure })),
    };
  },
});
for (const [sentence, { size }] of exceptions) console.log(`${size} excused by: ${sentence}`);
Deno.exit(code);
