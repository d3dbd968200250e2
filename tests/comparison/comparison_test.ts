/**
 * A single receiver and a replica must serve the same hosts after the same events. So must a single
 * receiver that writes to a cluster. `seeds.ts` runs more seeds, and replays a failure.
 *
 * `SEED=7` sets the first seed, and `CASES=50` the number of seeds in a slow or full run. `CHECKS` is
 * a regular expression that limits the random cases to some checks, such as `keeps the rule`.
 */
import { assert, assertEquals, fail } from "@std/assert";
import { globSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { fullTest, scaled } from "../scale.ts";
import { SEED } from "../seed.ts";
import { assertExpected, CASES } from "./cases.ts";
import type { Violation } from "./checks.ts";
import { describeFailure } from "./comparison.ts";
import type { Case } from "./events.ts";
import { EXCEPTIONS, UNREPORTED_REMOVALS, WRITE_EXCEPTIONS } from "./exceptions.ts";
import { runInMemory, shrinkInMemory } from "./in_memory.ts";
import { plainCase, randomCase, SEED_LENGTH } from "./random_case.ts";
import { TLS_CASES } from "./tls_cases.ts";
import { UNREPLICATED_CASES } from "./unreplicated_cases.ts";

const QUICK_COUNT = 2;
const COUNT = Number(Deno.env.get("CASES") ?? scaled(200, 20));
const CHECKS = new RegExp(Deno.env.get("CHECKS") ?? "");

/** Each of these seeds has found a fault, in a receiver or in an exception. */
const KNOWN_SEEDS = [
  90,
  200,
  356,
  744,
  906,
  1408,
  50020,
  50051,
  70051,
  70242,
  70330,
  71004,
  71223,
  71244,
  71254,
  71261,
  72264,
  73011,
  73039,
  73070,
  73075,
  73329,
  90001,
  90055,
  90172,
  90179,
  181080,
  181366,
  200371,
  200382,
  200440,
  200761,
  210305,
];

const isRelevant = ({ check }: Violation) => CHECKS.test(check);

/** The two routes into a cluster take the seeds in turn. */
function caseOnEitherRoute(seed: number, length: number): Case {
  return { ...randomCase(seed, length), ...(seed % 2 === 0 && { isUnreplicated: true }) };
}

async function compareSeeds(first: number, end: number, draw = caseOnEitherRoute): Promise<void> {
  for (let seed = first; seed < end; seed++) {
    const drawn = draw(seed, SEED_LENGTH);
    const outcome = await runInMemory(drawn, isRelevant);
    if (outcome.violations.length === 0) continue;
    const small = await shrinkInMemory(drawn, outcome, isRelevant);
    const failure = describeFailure(small, await runInMemory(small, isRelevant));
    fail(`replay with SEED=${seed}\n${failure}`);
  }
}

for (const [name, one] of Object.entries({ ...CASES, ...TLS_CASES, ...UNREPLICATED_CASES })) {
  Deno.test(`receivers: ${name}`, async () => assertExpected(one, await runInMemory(one)));
}

Deno.test("receivers differ only as the documentation states", () => {
  for (
    const { page, sentence } of [
      ...Object.values(EXCEPTIONS),
      ...WRITE_EXCEPTIONS,
      UNREPORTED_REMOVALS,
    ]
  ) {
    const text = Deno.readTextFileSync(new URL(`../../docs/${page}`, import.meta.url));
    assert(text.replace(/\s+/g, " ").includes(sentence), `${page} lacks: ${sentence}`);
  }
});

Deno.test("the list of differences between the receivers only shrinks", () => {
  // Lower these when you delete an exception. Mend a new difference, or refuse it on both receivers.
  assertEquals([Object.keys(EXCEPTIONS).length, WRITE_EXCEPTIONS.length], [12, 2]);
});

Deno.test("no test of this folder runs on only one kind of receiver", () => {
  const folder = new URL("./", import.meta.url);
  const ofOneKind = globSync("**/*_test.ts", { cwd: fileURLToPath(folder) }).filter((file) =>
    /\("(single|replica)"/.test(Deno.readTextFileSync(new URL(file, folder)))
  );
  assertEquals(ofOneKind, [], "move a test of the cluster to tests/kubernetes/replica/receiver");
});

for (const seed of KNOWN_SEEDS) {
  fullTest(
    `receivers agree after the events of seed ${seed}`,
    () => compareSeeds(seed, seed + 1, plainCase),
  );
}

Deno.test("receivers agree after random events", () => compareSeeds(SEED, SEED + QUICK_COUNT));

fullTest(
  "receivers agree after more random events",
  () => compareSeeds(SEED + QUICK_COUNT, SEED + COUNT),
);
