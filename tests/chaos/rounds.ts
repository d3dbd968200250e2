/**
 * The chaos parts that attack in rounds and compare memory use after each round.
 *
 * @module
 */
import {
  Bench,
  checkGrowth,
  type CheckResult,
  type PartOptions,
  settledMemoryOf,
} from "./bench.ts";
import { ReceiverBench } from "./receiver_bench.ts";

/** Runs hostile clients and sinks alongside well-behaved peers. */
export async function* abuseRounds(
  { short, seed, rounds, seconds = short ? 15 : 60 }: PartOptions,
): AsyncIterable<CheckResult> {
  await using bench = await Bench.start();
  const memory: number[] = [];
  for (let round = 1; round <= rounds; round++) {
    const options = { seconds, seed: seed + round - 1, round };
    yield* await Promise.all([
      bench.abuse("abuse.mjs", options),
      bench.abuse("frame_fuzz.mjs", options),
      bench.hostileSinks(options),
    ]);
    memory.push(await settledMemoryOf(bench.pinnace.process.pid, memory[0]));
  }
  yield* await bench.verdicts();
  yield checkGrowth("server", memory);
}

/** Runs hostile sources alongside well-behaved edges. */
export async function* sourceRounds(
  { short, seed, rounds, seconds = short ? 8 : 60 }: PartOptions,
): AsyncIterable<CheckResult> {
  await using bench = await ReceiverBench.start();
  const memory: number[][] = [];
  for (let round = 1; round <= rounds; round++) {
    const longer = round === 1 ? 2 : 1; // a longer first round fills the caches and pools
    yield* await bench.attack({ seconds: longer * seconds, seed: seed + round - 1, round });
    yield* await bench.aftermath(round, short);
    memory.push(await bench.settledMemory(memory[0]));
  }
  yield* await bench.verdicts();
  yield* ["plaintext receiver", "TLS receiver"]
    .map((name, i) => checkGrowth(name, memory.map((round) => round[i]!)));
}
