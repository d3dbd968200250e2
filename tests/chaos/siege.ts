/**
 * Continuously sends every frame in every stream state, and every abuse pattern, alongside 20
 * well-behaved peers.
 *
 * @module
 */
import { pause } from "../interop/lib/wait.ts";
import { Bench, type Finding, megabytes, memoryOf, type PartOptions, quantile } from "./bench.ts";

const PEERS = 20;

/** The fraction by which memory in the last tenth of the run may exceed that in the fifth. */
const DRIFT = 0.1;

/** Runs the attacks and yields the results of the checks. */
export async function* siege(
  { short, seed, seconds = short ? 10 : 600 }: PartOptions,
): AsyncIterable<Finding> {
  await using bench = await Bench.start({ peers: PEERS });
  const options = { seconds, seed, round: 1 };
  const [tenths, ...attacks] = await Promise.all([
    memoryByTenth(bench.pinnace.process.pid, seconds),
    bench.abuse("frame_matrix.mjs", options),
    bench.abuse("abuse.mjs", options),
  ]);
  yield* attacks;
  yield* await bench.verdicts();
  yield bench.latency({ short });
  if (short) return; // memory still grows after 10 s; the `abuse` part checks it instead
  const drift = tenths[9]! / tenths[4]! - 1;
  yield {
    ok: drift <= DRIFT,
    what:
      `median memory per ${seconds / 10} s: ${megabytes(tenths)}; growth from the fifth to the ` +
      `last ${(100 * drift).toFixed(1)} % (limit ${100 * DRIFT})`,
  };
}

/**
 * Returns the median resident memory in bytes for each tenth of the run, or NaN after the process
 * exits.
 */
async function memoryByTenth(pid: number, seconds: number): Promise<number[]> {
  const began = performance.now();
  const medians: number[] = [];
  for (let tenth = 1; tenth <= 10; tenth++) {
    const samples: number[] = [];
    while (performance.now() < began + tenth * seconds * 100) {
      samples.push(await memoryOf(pid).catch(() => NaN)); // the attack results report the exit
      await pause(250);
    }
    medians.push(quantile(samples, 0.5));
  }
  return medians;
}
