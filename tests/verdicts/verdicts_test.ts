/**
 * On every route, the commands pass and the pages are green exactly if the calls go where the files
 * say. `SEED=7` sets the first seed; `seeds.ts` runs more, and replays a failure.
 */
import { fail } from "@std/assert";
import { fullTest, scaled } from "../scale.ts";
import { SEED } from "../seed.ts";
import { CASES } from "./cases.ts";
import { randomCase, ROUTES } from "./random_case.ts";
import { describeFailure, runCase } from "./run_case.ts";

const REPLAY = "deno run -A tests/verdicts/seeds.ts --seeds";

for (let seed = SEED; seed < SEED + scaled(100, ROUTES.length); seed++) {
  const one = randomCase(seed);
  fullTest(`verdicts are true after random events (${one.route}, seed ${seed})`, async () => {
    const failure = await runCase(one);
    if (failure !== undefined) fail(`${describeFailure(failure)}\nshrink with: ${REPLAY} ${seed}`);
  });
}

for (const [name, one] of Object.entries(CASES)) {
  fullTest(`verdicts are true if ${name}`, async () => {
    const failure = await runCase(one);
    if (failure !== undefined) fail(describeFailure(failure));
  });
}
