/**
 * Workloads with no equivalent in other servers, and baselines that measure the runtime's share.
 *
 * @module
 */
import { Istiod } from "../tests/interop/lib/istiod.ts";
import { freePort } from "../tests/interop/lib/ports.ts";
import type { Process } from "../tests/interop/lib/process.ts";
import { type Figures, median } from "./figures.ts";
import { startLoad } from "./load.ts";
import { type BenchContext, denoRun, PinnaceServer } from "./pinnace_server.ts";
import { LONG_WAIT, pause, usageAtRest, usageOf, waitForEvent, waitUntilIdle } from "./programs.ts";
import { ackedAt, ALTERNATIVES, recordResponse } from "./alternatives.ts";

const SINGLE_CLIENT = { services: 10_000, streams: 1, mode: "sotw" } as const;

/**
 * Measures the slowest health check, polled every 2 ms, while every service changes and is pushed.
 */
export async function measureReload(context: BenchContext): Promise<Figures> {
  await using pinnace = await PinnaceServer.start(context, SINGLE_CLIENT);
  await using client = startLoad(pinnace.address, SINGLE_CLIENT);
  await waitForEvent(client, "round");
  const check = () => timeRequest(`${pinnace.admin}/healthz`);
  await check();
  await waitUntilIdle(pinnace.process);
  const { renamedAt } = pinnace.change(true);
  const pushed = waitForEvent(client, "round", 1);
  let held = 0;
  while (await Promise.race([pushed, pause(2)]) === undefined) held = Math.max(held, await check());
  return { held, file: (await pushed).at - renamedAt! };
}

async function timeRequest(url: string): Promise<number> {
  const from = performance.now();
  const response = await fetch(url);
  await response.text();
  if (!response.ok) throw new Error(`${url} answered ${response.status}`);
  return performance.now() - from;
}

const STATUS_PAGES = ["", "services?page=100", "services?q=.1", "peers", "history"];

/**
 * Measures the time from an edit to the last ACK while four browsers load status pages without a
 * pause, and divides it by the same time without them. The pages include a search of all services
 * and the diff of a stored snapshot.
 */
export async function measureBrowsing(context: BenchContext): Promise<Figures> {
  const load = { services: 10_000, streams: 100, mode: "delta" } as const;
  await using pinnace = await PinnaceServer.start(context, load);
  await using clients = startLoad(pinnace.address, load);
  await waitForEvent(clients, "round");
  let round = 0;
  const timeEdits = async () => {
    const times: number[] = [];
    while (times.length < 9) {
      await pause(400);
      const { renamedAt } = pinnace.change();
      times.push((await waitForEvent(clients, "round", ++round)).at - renamedAt!);
    }
    return median(times);
  };
  const alone = await timeEdits();
  const { snapshots } = await (await fetch(`${pinnace.admin}/api/v1/snapshots`)).json();
  const pages = [...STATUS_PAGES, `change?from=${snapshots[3].id}&to=${snapshots[2].id}`];
  let isDone = false;
  const browse = async () => {
    while (!isDone) for (const page of pages) await timeRequest(`${pinnace.admin}/ui/${page}`);
  };
  const [file] = await Promise.all([
    timeEdits().finally(() => isDone = true),
    ...Array.from({ length: 4 }, browse),
  ]);
  return { file, slowdown: file / alone };
}

/** Measures the time from process start to the ACK of the stored snapshot. */
export async function measureStartup(context: BenchContext): Promise<Figures> {
  await using pinnace = await PinnaceServer.start(context, SINGLE_CLIENT);
  await waitUntilIdle(pinnace.process);
  await pinnace.process[Symbol.asyncDispose]();
  return await timeToFirstAck(context, pinnace.address, () => pinnace.launch());
}

/** Measures the startup time of the baseline server, which reads one pre-encoded response. */
export async function measureBaselineStartup(context: BenchContext): Promise<Figures> {
  const [address, response] = [
    `127.0.0.1:${freePort()}`,
    await recordResponse(context, SINGLE_CLIENT),
  ];
  return await timeToFirstAck(
    context,
    address,
    () => denoRun([...context.floor, address, response]),
  );
}

async function timeToFirstAck(context: BenchContext, address: string, launch: () => Process) {
  const empty = await emptyProgram(context);
  await using client = startLoad(address, SINGLE_CLIENT);
  await waitForEvent(client, "ready");
  const from = Date.now();
  await using _server = launch();
  const start = (await waitForEvent(client, "round")).at - from;
  return { start, ours: start - empty.start };
}

/** Measures memory use a few seconds after startup. */
export async function measureIdle(context: BenchContext): Promise<Figures> {
  await using pinnace = await PinnaceServer.start(context, { services: 1000 });
  const { memory: empty } = await emptyProgram(context);
  const { memory } = await usageAtRest(pinnace.process);
  return { memory, empty };
}

/** Measures the idle memory of go-control-plane. */
export async function measureGoIdle(context: BenchContext): Promise<Figures> {
  const start = ALTERNATIVES["go-control-plane snapshot"];
  await using server = await start(context, { ...SINGLE_CLIENT, services: 1000 });
  const { memory } = await usageAtRest(server.process);
  return { memory };
}

/** Measures the idle memory of the baseline server, with one worker as Pinnace has. */
export async function measureBaselineIdle(context: BenchContext): Promise<Figures> {
  const response = await recordResponse(context, { ...SINGLE_CLIENT, services: 1000 });
  await using floor = denoRun([...context.floor, `127.0.0.1:${freePort()}`, response, "--worker"]);
  await waitForEvent(floor, "ready");
  const { memory } = await usageAtRest(floor);
  return { memory };
}

/** Measures memory use while services change and clients subscribe but never read. */
export async function measureStalledClients(context: BenchContext): Promise<Figures> {
  await using pinnace = await PinnaceServer.start(context, SINGLE_CLIENT);
  await using clients = startLoad(pinnace.address, { ...SINGLE_CLIENT, streams: 100 }, "-stall");
  await waitForEvent(clients, "asked");
  // Run long enough for a write to start on every stream.
  for (let change = 0; change < 6; change++) {
    await Promise.all([pinnace.change().publishedAt(), pause(1000)]);
  }
  const { memory, peak } = usageOf(pinnace.process);
  return { memory, peak };
}

/** Measures a shutdown that must give up on clients that never read. */
export async function measureShutdown(context: BenchContext): Promise<Figures> {
  await using pinnace = await PinnaceServer.start(context, SINGLE_CLIENT);
  await using clients = startLoad(pinnace.address, { ...SINGLE_CLIENT, streams: 100 }, "-stall");
  await waitForEvent(clients, "asked");
  await waitUntilIdle(pinnace.process);
  const from = performance.now();
  pinnace.process.signal("SIGTERM");
  const { success } = await pinnace.process.end(LONG_WAIT.deadline);
  if (!success) throw new Error(pinnace.process.describe());
  return { stop: performance.now() - from };
}

/** Measures the latency that a receiver adds between an edge and istiod. */
export async function measureReceiver(context: BenchContext): Promise<Figures> {
  const receive = `127.0.0.1:${freePort()}`;
  await using receiver = await PinnaceServer.start(context, { services: 0, settings: { receive } });
  const edgeOf = (first: number) =>
    PinnaceServer.start(context, {
      services: 5000,
      first,
      settings: { instance: `e${first}`, sinks: [receive] },
    });
  await using edge = await edgeOf(0);
  await using _other = await edgeOf(5000);
  const hasAll = () => receiver.process.text.some((line) => line.includes("resources=10000"));
  await receiver.process.expect("the receiver has the resources of both edges", hasAll, LONG_WAIT);
  await using istiod = await Istiod.start(receiver.address);
  const [relay, istiodLatency]: [number[], number[]] = [[], []];
  for (let change = 0; change < 5; change++) {
    await waitUntilIdle(istiod.process);
    const { renamedAt, publishedAt } = edge.change();
    await pause(500);
    const acked = await ackedAt(receiver, renamedAt!);
    const relayed = Date.parse((await receiver.published(renamedAt!)).at);
    relay.push(relayed - await publishedAt());
    istiodLatency.push(acked - relayed);
  }
  return { relay: median(relay), istiod: median(istiodLatency) };
}

async function emptyProgram({ folder }: BenchContext): Promise<{ start: number; memory: number }> {
  const path = `${folder}/empty.js`;
  const printReady = "console.log(JSON.stringify({ event: 'ready', at: Date.now() }))";
  await Deno.writeTextFile(path, `${printReady}; await Deno.stdin.read(new Uint8Array(1));`);
  const from = Date.now();
  await using process = denoRun([path]);
  return {
    start: (await waitForEvent(process, "ready")).at - from,
    memory: usageOf(process).memory,
  };
}
