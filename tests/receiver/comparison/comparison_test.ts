/**
 * A single receiver and a replica must serve the same hosts after the same events.
 *
 * `SEED=7` sets the first seed, and `CASES=50` the number of seeds in a slow or full run. `CHECKS` is
 * a regular expression that limits the random cases to some checks, such as `keeps the rule`.
 */
import { fail } from "@std/assert";
import { fullTest, scaled } from "../../scale.ts";
import { SEED } from "../../seed.ts";
import { assertExpected, CASES } from "./cases.ts";
import type { Violation } from "./checks.ts";
import { describeFailure } from "./comparison.ts";
import { runInMemory, shrinkInMemory } from "./in_memory.ts";
import { randomCase } from "./random_case.ts";

const LENGTH = 16;
const QUICK_COUNT = 2;
const COUNT = Number(Deno.env.get("CASES") ?? scaled(200, 20));
const CHECKS = new RegExp(Deno.env.get("CHECKS") ?? "");

const isRelevant = ({ check }: Violation) => CHECKS.test(check);

async function compareSeeds(first: number, end: number): Promise<void> {
  for (let seed = first; seed < end; seed++) {
    const drawn = randomCase(seed, LENGTH);
    const outcome = await runInMemory(drawn, isRelevant);
    if (outcome.violations.length === 0) continue;
    const small = await shrinkInMemory(drawn, outcome, isRelevant);
    const failure = describeFailure(small, await runInMemory(small, isRelevant));
    fail(`replay with SEED=${seed}\n${failure}`);
  }
}

for (const [name, one] of Object.entries(CASES)) {
  Deno.test(`receivers: ${name}`, async () => assertExpected(one, await runInMemory(one)));
}

Deno.test("receivers agree after random events", () => compareSeeds(SEED, SEED + QUICK_COUNT));

fullTest(
  "receivers agree after more random events",
  () => compareSeeds(SEED + QUICK_COUNT, SEED + COUNT),
);
