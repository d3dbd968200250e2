/**
 * Measures how much one client with many busy connections delays the others.
 *
 * @module
 */
import { fileURLToPath } from "node:url";
import { Process } from "../tests/interop/lib/process.ts";
import { type Figures, median } from "./figures.ts";
import { startLoad } from "./load.ts";
import { type BenchContext, PinnaceServer } from "./pinnace_server.ts";
import { pause, waitForEvent, waitUntilIdle } from "./programs.ts";

const LOAD = { services: 1000, streams: 100, mode: "delta" } as const;
const NOISY_CONNECTIONS = 300;
const CHANGES = 9;

/** Milliseconds from the start of the noise to the last series. */
const ONSET = 3000;

/** A series of changes ends early after this many milliseconds, if the server is that slow. */
const SERIES_LIMIT = 5000;

/**
 * Measures the time from an edit to the last ACK of well-behaved clients while `noisy_client.ts`
 * runs, and divides it by the same time without it. `push.quiet` is 0, because a fixed delay would
 * bring the ratio closer to 1. One series starts with the noise, while the noisy client still has
 * its reserve, and another a few seconds later.
 */
export async function measureNoisy(context: BenchContext): Promise<Figures> {
  const settings = { push: { quiet: "0s" } };
  await using pinnace = await PinnaceServer.start(context, { ...LOAD, files: 100, settings });
  await using clients = startLoad(pinnace.address, LOAD);
  await waitForEvent(clients, "round");
  await waitUntilIdle(pinnace.process);
  let round = 0;
  const timeEdits = async () => {
    const times: number[] = [];
    const end = performance.now() + SERIES_LIMIT;
    while (times.length < CHANGES && performance.now() < end) {
      await pause(110);
      const { renamedAt } = pinnace.change();
      const { at, resources } = await waitForEvent(clients, "round", ++round);
      if (resources < LOAD.streams) throw new Error(`round ${round} did not deliver the change`);
      times.push(at - renamedAt!);
    }
    return median(times);
  };
  await timeEdits(); // warms up, so that both series run compiled code
  const undisturbed = await timeEdits();
  await using noisy = startNoisyClient(pinnace.address);
  await waitForEvent(noisy, "ready");
  const [atOnset] = await Promise.all([timeEdits(), pause(ONSET)]);
  const file = await timeEdits();
  if (noisy.ended !== undefined || noisy.objects.some(({ event }) => event === "closed")) {
    throw new Error(`the noisy client did not stay connected\n${noisy.describe()}`);
  }
  return { file, undisturbed, onset: atOnset / undisturbed, sustained: file / undisturbed };
}

function startNoisyClient(address: string): Process {
  const program = fileURLToPath(new URL("noisy_client.ts", import.meta.url));
  const args = [address.split(":")[1]!, String(NOISY_CONNECTIONS)];
  return Process.start({
    name: "noisy client",
    command: Deno.execPath(),
    args: ["run", "--allow-net=127.0.0.1,127.0.0.9", program, ...args],
  });
}
