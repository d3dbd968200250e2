/**
 * Every frame in every state of a stream, and every abuse, without a pause, beside 20 honest peers.
 *
 * @module
 */
import { pause } from "../interop/lib/wait.ts";
import { Bench, type Finding, megabytes, memoryOf, type PartOptions, quantile } from "./bench.ts";

const PEERS = 20;

/** By what share memory in the last tenth of the siege may be above that in the fifth. */
const DRIFT = 0.1;

/** Lays the siege; says what had to hold. */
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
  if (short) return; // a process of ten seconds still grows; the part `abuse` judges memory there
  const drift = tenths[9]! / tenths[4]! - 1;
  yield {
    ok: drift <= DRIFT,
    what: `memory, median of each ${seconds / 10} s: ${megabytes(tenths)}; from the fifth to the ` +
      `last ${(100 * drift).toFixed(1)} %, at most ${100 * DRIFT}`,
  };
}

/** Median resident memory in each tenth of the time; NaN once the process is gone. Bytes. */
async function memoryByTenth(pid: number, seconds: number): Promise<number[]> {
  const began = performance.now();
  const medians: number[] = [];
  for (let tenth = 1; tenth <= 10; tenth++) {
    const samples: number[] = [];
    while (performance.now() < began + tenth * seconds * 100) {
      samples.push(await memoryOf(pid).catch(() => NaN)); // the attacks tell how it ended
      await pause(250);
    }
    medians.push(quantile(samples, 0.5));
  }
  return medians;
}
