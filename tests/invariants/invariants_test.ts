/**
 * Every route serves what the five rules demand, after random events. `SEED=7` sets the first seed;
 * `seeds.ts` runs more, and replays a failure.
 */
import { assert, assertEquals, fail } from "@std/assert";
import { fullTest, scaled } from "../scale.ts";
import { SEED } from "../seed.ts";
import { BLOCK_CASES } from "./cases/blocks.ts";
import { GENERAL_CASES } from "./cases/general.ts";
import { OWNER_CASES } from "./cases/owners.ts";
import { STAGE_CASES } from "./cases/stages.ts";
import { TLS_CASES } from "./cases/tls.ts";
import { UNREPLICATED_CASES } from "./cases/unreplicated.ts";
import { EXCEPTIONS } from "./exceptions.ts";
import { randomCase, ROUTES } from "./random_case.ts";
import { runCase } from "./run_case.ts";
import { describeFailure, shrink } from "./shrink.ts";

const CASES = {
  ...GENERAL_CASES,
  ...BLOCK_CASES,
  ...OWNER_CASES,
  ...STAGE_CASES,
  ...TLS_CASES,
  ...UNREPLICATED_CASES,
};
const REPLAY = "deno run -A tests/invariants/seeds.ts --trace --seeds";
const QUICK_COUNT = ROUTES.length;
const COUNT = scaled(400, 15);

async function judgeSeeds(first: number, end: number): Promise<void> {
  for (let seed = first; seed < end; seed++) {
    const failed = randomCase(seed);
    const failure = await runCase(failed);
    if (failure === undefined) continue;
    fail(`${describeFailure(await shrink({ failed, failure }))}\nreplay with: ${REPLAY} ${seed}`);
  }
}

Deno.test("the manual states each exception to the five rules", () => {
  for (const { page, sentence } of EXCEPTIONS) {
    const text = Deno.readTextFileSync(new URL(`../../docs/${page}`, import.meta.url));
    assert(text.replace(/\s+/g, " ").includes(sentence), `${page} lacks: ${sentence}`);
  }
});

Deno.test("the list of exceptions to the five rules only shrinks", () => {
  // Lower this when you delete an exception. Mend a new loss, or refuse the edit that causes it.
  assertEquals(EXCEPTIONS.length, 10);
});

Deno.test("the five rules hold after random events", () => judgeSeeds(SEED, SEED + QUICK_COUNT));

fullTest(
  "the five rules hold after more random events",
  () => judgeSeeds(SEED + QUICK_COUNT, SEED + COUNT),
);

for (const [name, cases] of Object.entries(CASES)) {
  fullTest(`the five rules hold if ${name}`, async () => {
    for (const failed of cases) {
      const failure = await runCase(failed);
      if (failure !== undefined) fail(describeFailure({ failed, failure }));
    }
  });
}
