/**
 * The parts of the chaos run that attack in rounds, and compare what memory is left after each.
 *
 * @module
 */
import { Bench, type Finding, growthOf, type PartOptions, settledMemoryOf } from "./bench.ts";
import { ReceiverBench } from "./receiver_bench.ts";

/** Clients and sinks that break every rule, beside peers that keep them. */
export async function* abuseRounds(
  { short, seed, rounds, seconds = short ? 15 : 60 }: PartOptions,
): AsyncIterable<Finding> {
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
  yield growthOf("server", memory);
}

/** Sources that break every rule, beside edges that keep them. */
export async function* sourceRounds(
  { short, seed, rounds, seconds = short ? 8 : 60 }: PartOptions,
): AsyncIterable<Finding> {
  await using bench = await ReceiverBench.start();
  const memory: number[][] = [];
  for (let round = 1; round <= rounds; round++) {
    const longer = round === 1 ? 2 : 1; // until everything was needed once that is kept for further use
    yield* await bench.attack({ seconds: longer * seconds, seed: seed + round - 1, round });
    yield* await bench.aftermath(round);
    memory.push(await bench.settledMemory(memory[0]));
  }
  yield* await bench.verdicts();
  yield* ["plaintext receiver", "TLS receiver"]
    .map((name, i) => growthOf(name, memory.map((round) => round[i]!)));
}
