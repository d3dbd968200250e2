/**
 * Runs many seeds, or replays one case. `../seed_runner.ts` explains the flags.
 *
 * ```sh
 * deno run -A tests/verdicts/seeds.ts --first 1000 --count 500
 * deno run -A tests/verdicts/seeds.ts --seeds 17,42 --checks 'fleet --wait' --trace
 * ```
 *
 * @module
 */
import { runSeeds } from "../seed_runner.ts";
import type { Case } from "./events.ts";
import { randomCase } from "./random_case.ts";
import { describeFailure, runCase, shrink } from "./run_case.ts";

const code = await runSeeds<Case>({
  casesOf: (seed) => [randomCase(seed)],
  routeOf: ({ route }) => route,
  async run(one, options) {
    const failure = await runCase(one, options);
    return failure && {
      check: failure.check,
      describe: () => describeFailure(failure),
      shrink: async () => describeFailure(await shrink(failure)),
    };
  },
});
Deno.exit(code);
