/**
 * Measures what watching the configuration costs: the delay of one edit, and CPU with many files.
 *
 * @module
 */
import { type Figures, median } from "./figures.ts";
import { startLoad } from "./load.ts";
import { type BenchContext, type GeneratedConfig, PinnaceServer } from "./pinnace_server.ts";
import { pause, usageOf, waitForEvent, waitUntilIdle } from "./programs.ts";

/** The time between edits, in milliseconds. Faster edits count as a burst. */
const EDIT_INTERVAL = 400;

/** Two polls at the default `watch.poll`, in milliseconds. */
const IDLE_TIME = 10_000;

/** Measures the time from the rename of a file of 1,000 services to the ACK of one changed entry. */
export async function measureEdit(
  context: BenchContext,
  settings: NonNullable<GeneratedConfig["settings"]> = {},
): Promise<Figures> {
  const load = { services: 1000, streams: 1, mode: "delta" } as const;
  await using pinnace = await PinnaceServer.start(context, { ...load, settings });
  await using client = startLoad(pinnace.address, load);
  await waitForEvent(client, "round");
  const times: number[] = [];
  for (let round = 1; round <= 7; round++) {
    await pause(EDIT_INTERVAL);
    const { renamedAt } = pinnace.change();
    const { at, resources } = await waitForEvent(client, "round", round);
    if (resources !== 1) throw new Error(`edit ${round} delivered ${resources} resources, not 1`);
    times.push(at - renamedAt!);
  }
  return { acked: median(times) };
}

/** Measures the CPU that 20,000 files cost for one edit, and while nothing changes. */
export async function measureIdleFiles(context: BenchContext): Promise<Figures> {
  await using pinnace = await PinnaceServer.start(context, { services: 20_000, files: 20_000 });
  const cpuOf = async (work: () => Promise<unknown>) => {
    const { cpu } = usageOf(pinnace.process);
    await work();
    return usageOf(pinnace.process).cpu - cpu;
  };
  // After the start, the files are hashed and memory is reclaimed, each after a pause.
  for (let step = 0; step < 2; step++) {
    await pause(1200);
    await waitUntilIdle(pinnace.process);
  }
  const core = 100 * await cpuOf(() => pause(IDLE_TIME)) / IDLE_TIME;
  const cpu = await cpuOf(async () => {
    await pinnace.change().publishedAt();
    await pause(1200);
    await waitUntilIdle(pinnace.process);
  });
  return { core, cpu };
}
